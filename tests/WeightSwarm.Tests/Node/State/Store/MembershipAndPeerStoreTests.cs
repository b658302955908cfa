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
    public void Get_FreshStore_IsNoMembership()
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
            new InvitePeer(IPEndPoint.Parse("127.0.0.1:4000"), _nodeA),
            new InvitePeer(IPEndPoint.Parse("[2001:db8::1]:4001"), null),
        };
        using (var store = StoreFiles.Open(_folder))
        {
            store.Membership.Join(_ours, default, peers);
            Assert.Equal(0, store.Membership.Get()!.Charter.Length);
            store.Membership.SaveCharter(new byte[] { 1, 2, 3 });
        }

        using var again = StoreFiles.Open(_folder);
        var got = again.Membership.Get();
        Assert.NotNull(got);
        Assert.Equal(_ours, got.Network);
        Assert.Equal([1, 2, 3], got.Charter.ToArray());
        Assert.Equal(peers.OrderBy(p => p.EndPoint.ToString(), StringComparer.Ordinal), got.InvitePeers);
        Assert.Equal(StoreFiles.Time.UnixMs, got.JoinedMs);
    }

    [Fact]
    public void Join_SameNetworkAgain_KeepsTheCharterAndAddsPeers()
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Join(_ours, new byte[] { 7 }, [new InvitePeer(IPEndPoint.Parse("127.0.0.1:1"), null)]);
        store.Membership.Join(_ours, default, [new InvitePeer(IPEndPoint.Parse("127.0.0.1:2"), _nodeB)]);
        var got = store.Membership.Get()!;
        Assert.Equal([7], got.Charter.ToArray());
        Assert.Equal(2, got.InvitePeers.Length);
    }

    [Fact]
    public void Join_AnotherNetwork_IsRefusedAndChangesNothing()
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
        store.Peers.Upsert([Peer(_nodeA, 1, ms: 50), Peer(_nodeB, 2, ms: 60)]);
        store.Peers.Upsert([Peer(_nodeA, 3, ms: 40), Peer(_nodeB, 4, ms: 70)]);
        Assert.Equal([Peer(_nodeB, 4, 70), Peer(_nodeA, 3, 40)], store.Peers.Load(10));
        Assert.Equal([Peer(_nodeB, 4, 70)], store.Peers.Load(1));
    }

    [Fact]
    public void Anchors_Saved_ReplaceTheOldOnesInOrder()
    {
        var a = new Anchor(_nodeA, IPEndPoint.Parse("127.0.0.1:1"));
        var b = new Anchor(_nodeB, IPEndPoint.Parse("[::1]:2"));
        using (var store = StoreFiles.Open(_folder))
        {
            store.Peers.SaveAnchors([a, b]);
            store.Peers.SaveAnchors([b, a]);
        }
        using var again = StoreFiles.Open(_folder);
        Assert.Equal([b, a], again.Peers.LoadAnchors());
    }

    private static KnownPeer Peer(NodeId node, int port, long ms) =>
        new(node, new IPEndPoint(IPAddress.Loopback, port), ms);

    [Fact]
    public void Seen_OfAKnownPeer_MovesItsTimeOnAndNotBack()
    {
        using var store = StoreFiles.Open(_folder);
        store.Peers.Upsert([new KnownPeer(_nodeA, IPEndPoint.Parse("127.0.0.1:1"), 5)]);
        store.Peers.MarkSeen([_nodeA, _nodeB], 9);
        Assert.Equal([new KnownPeer(_nodeA, IPEndPoint.Parse("127.0.0.1:1"), 9)], store.Peers.Load(9));
        store.Peers.MarkSeen([_nodeA], 7);
        Assert.Equal(7, store.Peers.Load(9).Single().LastSuccessMs);
    }
}
