using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

/// <summary>A chunk of a manifest or .torrent reaches only the request that it answers.</summary>
public sealed class PeerMetadataServerTests
{
    private static readonly NodeId _slow = NodeId.FromPublicKey("slow"u8), _holder = NodeId.FromPublicKey("holder"u8);
    private static readonly Hash256 _hash = Hash256.Compute("manifest"u8);

    // Receiving uses neither the store nor the core.
    private readonly PeerMetadataServer _server = new(null!, null!, null!, null!);

    [Fact]
    public async Task LateReply_IsNotTakenForTheNextPeersReply()
    {
        Assert.Null(await _server.WaitAsync(_slow, _hash, 0, TimeSpan.Zero, CancellationToken.None));
        var reply = _server.WaitAsync(_holder, _hash, 0, Timeout.InfiniteTimeSpan, CancellationToken.None);

        Assert.False(_server.TryDeliver(_slow, CreatePart(total: 0)));
        Assert.True(_server.TryDeliver(_holder, CreatePart(total: 8)));
        Assert.Equal(8ul, (await reply)?.Total);
    }

    [Fact]
    public async Task ReplyToCancelledRequest_IsExpectedOnce()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _server.WaitAsync(_holder, _hash, 0, Timeout.InfiniteTimeSpan, new CancellationToken(true)));

        Assert.True(_server.TryDeliver(_holder, CreatePart(total: 8)));
        Assert.False(_server.TryDeliver(_holder, CreatePart(total: 8)));
    }

    private static ContentPart CreatePart(ulong total) =>
        new() { Hash = ByteString.CopyFrom(_hash.ToArray()), Total = total };
}
