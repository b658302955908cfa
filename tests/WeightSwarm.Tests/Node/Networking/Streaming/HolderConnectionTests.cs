using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.Networking.Tunnels;

namespace WeightSwarm.Tests.Node.Networking.Streaming;

public sealed class HolderConnectionTests
{
    private static readonly byte[] _piece = [.. Enumerable.Range(0, 1_000).Select(i => (byte)i)];

    [Fact]
    public async Task Piece_IsWritten_AndItsBlockHashesReturned()
    {
        var (leaves, written) = await FetchAsync(CreateMessage(7, [.. new byte[8], .. _piece]));

        Assert.Equal(MerkleTree.HashLeaves(_piece), leaves);
        Assert.Equal(_piece, written);
    }

    [Theory]
    [InlineData("huge length")]
    [InlineData("negative length")]
    [InlineData("no header")]
    [InlineData("short block")]
    [InlineData("long block")]
    [InlineData("other offset")]
    [InlineData("negative offset")]
    [InlineData("rejection")]
    public async Task InvalidAnswer_FailsThePiece_AndWritesNothing(string kind)
    {
        var (leaves, written) = await FetchAsync(kind switch
        {
            "huge length" => [127, 255, 255, 255],
            "negative length" => [255, 255, 255, 255],
            "no header" => CreateMessage(7, [0, 0]),
            "short block" => CreateMessage(7, [.. new byte[8], .. _piece[1..]]),
            "long block" => CreateMessage(7, [.. new byte[8], .. _piece, 0]),
            "other offset" => CreateMessage(7, [0, 0, 0, 0, 0, 0, 64, 0, .. _piece]),
            "negative offset" => CreateMessage(7, [0, 0, 0, 0, 255, 255, 192, 0, .. _piece]),
            _ => CreateMessage(16, new byte[12]),
        });

        Assert.Null(leaves);
        Assert.Empty(written);
    }

    /// <summary>Fetches a model's only piece from a holder that answers the request with these bytes.</summary>
    private static async Task<(byte[]? Leaves, byte[] Written)> FetchAsync(byte[] answer)
    {
        var root = MerkleTree.ComputeSmallFileRoot(MerkleTree.HashLeaves(_piece));
        var metainfo = MetainfoBuilder.Build(
            "m", 1 << 20, [new HashedFile("w.bin", _piece.Length, root, default)], new byte[20], out _).Metainfo!;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var holder = await listener.AcceptTcpClientAsync();
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var time = new FakeTimeProvider();
        using var written = new MemoryStream();
        var download = new PieceDownload(metainfo, 0, (_, block) => written.Write(block), time);
        var queue = new BlockQueue(piecesPerSlice: 1, time);
        using var demand = queue.Add(IPAddress.Loopback);
        demand.Update([download], 0);
        var pipeline = queue.SetHolders(0, [default])[0];
        var connection = new HolderConnection(metainfo, queue, pipeline, new GatewayTraffic(time), time);

        var running = connection.RunAsync(
            _ => Task.FromResult<TunnelConnection?>(new(client.GetStream(), default, () => { })), stop.Token);
        var (stream, handshake) = (holder.GetStream(), new byte[68]);
        await stream.ReadExactlyAsync(handshake, stop.Token);
        await stream.WriteAsync((byte[])[.. handshake, .. CreateMessage(1, [])], stop.Token);
        // The messages "interested" and "request".
        await stream.ReadExactlyAsync(new byte[5 + 17], stop.Token);
        await stream.WriteAsync(answer, stop.Token);
        holder.Client.Shutdown(SocketShutdown.Send);
        await running;
        return (download.Leaves, written.ToArray());
    }

    private static byte[] CreateMessage(byte kind, byte[] body)
    {
        byte[] message = [0, 0, 0, 0, kind, .. body];
        BinaryPrimitives.WriteInt32BigEndian(message, 1 + body.Length);
        return message;
    }
}
