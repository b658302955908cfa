using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class MembershipAndPeerStoreTests : IDisposable
{
    private static readonly NetworkId _ours = new(Hash256.Compute("ours"u8));
    private static readonly NodeId _nodeA = NodeId.FromPublicKey("a"u8), _nodeB = NodeId.FromPublicKey("b"u8);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Get_FreshStore_ReturnsNull()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.Null(store.Membership.Get());
        Assert.Throws<InvalidOperationException>(() => store.Membership.SaveCharter(new byte[] { 1 }));
    }

    [Fact]
    public void Join_WithoutCharterThenSaved_ComesBackAfterReopening()
    {
        var peers = new[]
        {
            new InviteBootstrapPeer(IPEndPoint.Parse("127.0.0.1:4000"), _nodeA),
            new InviteBootstrapPeer(IPEndPoint.Parse("[2001:db8::1]:4001"), null),
        };
        using (var store = StoreFiles.Open(_folder))
        {
            store.Membership.Join(_ours, default, peers);
            Assert.Equal(0, store.Membership.Get()!.Charter.Length);
            store.Membership.SaveCharter(new byte[] { 1, 2, 3 });
        }

        using var reopened = StoreFiles.Open(_folder);
        var membership = reopened.Membership.Get();
        Assert.NotNull(membership);
        Assert.Equal(_ours, membership.Network);
        Assert.Equal([1, 2, 3], membership.Charter.ToArray());
        Assert.Equal(peers.OrderBy(p => p.EndPoint.ToString(), StringComparer.Ordinal), membership.InvitePeers);
        Assert.Equal(StoreFiles.Time.UnixMs, membership.JoinedMs);
    }

    [Fact]
    public void Join_SameNetworkAgain_KeepsTheCharterAndAddsPeers()
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Join(
            _ours, new byte[] { 7 }, [new InviteBootstrapPeer(IPEndPoint.Parse("127.0.0.1:1"), null)]);
        store.Membership.Join(_ours, default, [new InviteBootstrapPeer(IPEndPoint.Parse("127.0.0.1:2"), _nodeB)]);
        var membership = store.Membership.Get()!;
        Assert.Equal([7], membership.Charter.ToArray());
        Assert.Equal(2, membership.InvitePeers.Length);
    }

    [Fact]
    public void Join_AnotherNetwork_IsRejectedAndChangesNothing()
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Join(_ours, new byte[] { 7 }, []);
        Assert.Throws<InvalidOperationException>(
            () => store.Membership.Join(new NetworkId(Hash256.Compute("theirs"u8)), new byte[] { 8 }, []));
        Assert.Equal(_ours, store.Membership.Get()!.Network);
    }

    [Fact]
    public void Peers_Upsert_KeepsTheLastWrite()
    {
        using var store = StoreFiles.Open(_folder);
        store.Peers.Upsert([CreatePeer(_nodeA, 1, ms: 50), CreatePeer(_nodeB, 2, ms: 60)]);
        store.Peers.Upsert([CreatePeer(_nodeA, 3, ms: 40), CreatePeer(_nodeB, 4, ms: 70)]);
        Assert.Equal([CreatePeer(_nodeB, 4, 70), CreatePeer(_nodeA, 3, 40)], store.Peers.Load(10));
        Assert.Equal([CreatePeer(_nodeB, 4, 70)], store.Peers.Load(1));
    }

    [Fact]
    public void Anchors_Saved_ReplaceTheOldOnesInOrder()
    {
        var a = new RememberedPeer(_nodeA, IPEndPoint.Parse("127.0.0.1:1"));
        var b = new RememberedPeer(_nodeB, IPEndPoint.Parse("[::1]:2"));
        using (var store = StoreFiles.Open(_folder))
        {
            store.Peers.SaveAnchors([a, b]);
            store.Peers.SaveAnchors([b, a]);
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal([b, a], reopened.Peers.LoadAnchors());
    }

    private static KnownPeer CreatePeer(NodeId node, int port, long ms) =>
        new(node, new IPEndPoint(IPAddress.Loopback, port), ms);

    [Fact]
    public void MarkSeen_OverwritesTimeOfKnownPeersOnly()
    {
        using var store = StoreFiles.Open(_folder);
        store.Peers.Upsert([new KnownPeer(_nodeA, IPEndPoint.Parse("127.0.0.1:1"), 5)]);
        store.Peers.MarkSeen([_nodeA, _nodeB], 9);
        Assert.Equal([new KnownPeer(_nodeA, IPEndPoint.Parse("127.0.0.1:1"), 9)], store.Peers.Load(9));
        store.Peers.MarkSeen([_nodeA], 7);
        Assert.Equal(7, store.Peers.Load(9).Single().LastSuccessMs);
    }
}
