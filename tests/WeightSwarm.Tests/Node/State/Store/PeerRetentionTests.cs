using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class PeerRetentionTests : IDisposable
{
    private const long Day = 86_400_000, Now = 1_800_000_000_000;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Upsert_AfterTheClockWasAhead_StoresTheNewAddress()
    {
        using var store = StoreFiles.Open(_folder);
        store.Peers.Upsert([CreatePeer(1, Now + 365 * Day)]);
        var moved = CreatePeer(1, Now) with { EndPoint = IPEndPoint.Parse("10.0.0.2:7000") };
        store.Peers.Upsert([moved]);
        Assert.Equal([moved], store.Peers.Load(10));
    }

    [Fact]
    public void Load_AfterThirtyYearsOfChurn_KeepsTheLatestPeers()
    {
        using var store = StoreFiles.Open(_folder);
        var peers = Enumerable.Range(0, 30 * 365).Select(day => CreatePeer(day, Now - day * Day)).ToList();
        store.Peers.Upsert(peers);
        Assert.Equal(peers.Take(1024), store.Peers.Load(int.MaxValue));
    }

    private static KnownPeer CreatePeer(int number, long seenMs) =>
        new(NodeId.FromPublicKey(BitConverter.GetBytes(number)), IPEndPoint.Parse("10.0.0.1:7000"), seenMs);
}
