using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class PeerReputationStoreTests : IDisposable
{
    private const long Day = 86_400_000, UnixMs = 1_800_000_000_000;
    private static readonly NodeId _nodeA = NodeId.FromPublicKey("a"u8), _nodeB = NodeId.FromPublicKey("b"u8);
    private static readonly Instant _before = new(5_000_000, UnixMs);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Load_AfterReopening_KeepsFirstContactTime()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            store.Reputation.RecordContact([_nodeA, _nodeB], UnixMs - 3 * Day);
            store.Reputation.RecordContact([_nodeB], UnixMs);
        }
        Assert.Equal<(NodeId, long)[]>(
            [(_nodeA, UnixMs - 3 * Day), (_nodeB, UnixMs - 3 * Day)], [.. Load(_before).Known.Sort(CompareByNode)]);
        // A node is forgotten a month after its last contact.
        var later = Load(_before with { UnixMs = UnixMs + 28 * Day });
        Assert.Equal((_nodeB, UnixMs - 3 * Day), Assert.Single(later.Known));
    }

    [Fact]
    public void Load_Ban_KeepsItsExpiry()
    {
        var ban = new PeerBan(_nodeA, IPAddress.Parse("203.0.113.7"), _before.MonotonicMs + 60_000, 3, "garbage");
        using (var store = StoreFiles.Open(_folder)) store.Reputation.SaveBan(ban, _before);
        // Twenty seconds later, on a machine that has just started.
        var restored = Assert.Single(Load(new Instant(1_000, UnixMs + 20_000)).Bans);
        Assert.Equal(ban with { UntilMs = 41_000 }, restored);
        Assert.Empty(Load(new Instant(1_000, UnixMs + 2 * Day)).Bans);
    }

    [Fact]
    public void Load_Scores_DecayByElapsedTime()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            store.Reputation.SaveScores([(_nodeA, -5), (_nodeB, -39)], UnixMs);
            store.Reputation.SaveScores([(_nodeB, -32)], UnixMs);
        }
        Assert.Equal((_nodeB, -30), Assert.Single(Load(_before with { UnixMs = UnixMs + 60_000 }).Scores));
        Assert.Empty(Load(_before with { UnixMs = UnixMs + Day }).Scores);
    }

    [Fact]
    public void Load_ReachedPeers_AreNewestFirstAndLimited()
    {
        using (var store = StoreFiles.Open(_folder))
            for (var i = 0; i < 300; i++)
                store.Reputation.RecordReached([CreateAnchor(i)], UnixMs + i);
        var reached = Load(_before).Reached;
        Assert.Equal(256, reached.Length);
        Assert.Equal(CreateAnchor(299), reached[0]);
    }

    [Fact]
    public void Load_WithTheClockBehind_DoesNotExtendABan()
    {
        var ban = new PeerBan(_nodeA, IPAddress.Parse("203.0.113.7"), _before.MonotonicMs + 60_000, 1, "garbage");
        using (var store = StoreFiles.Open(_folder)) store.Reputation.SaveBan(ban, _before);
        Assert.Empty(Load(new Instant(0, UnixMs - 365 * Day)).Bans);
    }

    [Theory]
    [InlineData(30_000)]
    [InlineData(UnixMs + 365 * Day)]
    public void FirstContact_RecordedWithWrongClock_IsCorrected(long wrongMs)
    {
        using (var store = StoreFiles.Open(_folder))
        {
            store.Reputation.RecordContact([_nodeA], wrongMs);
            store.Reputation.RecordContact([_nodeA], UnixMs);
        }
        Assert.Equal((_nodeA, UnixMs), Assert.Single(Load(_before).Known));
        Assert.Empty(Load(_before.Plus(31 * Day)).Known);
    }

    /// <summary>
    /// After a restart, the core reinstates saved bans and scores, and reports the bans to its driver.
    /// </summary>
    [Fact]
    public void PeersRestored_ReinstatesBansAndScores()
    {
        var bench = new WeightSwarm.Tests.Core.Gossip.CoreRig();
        var now = bench.Now.MonotonicMs;
        var saved = new SavedPeerState
        {
            Bans = [new PeerBan(_nodeA, IPAddress.Parse("203.0.113.7"), now + 60_000, 1, "garbage")],
            Scores = [(_nodeB, -25)],
        };
        var outputs = bench.Handle(new CoreInput.SavedPeersLoaded(saved));
        Assert.Equal(_nodeA, Assert.Single(outputs.OfType<CoreOutput.BanPeerRequest>()).Details.Peer);
        Assert.Equal(_nodeA, Assert.Single(bench.Core.Bans).Peer);
        Assert.Equal(-25, bench.Core.GetPeerScore(_nodeB));
        Assert.Equal([(_nodeB, -25)], bench.Core.BadScores);
    }

    private static int CompareByNode((NodeId Node, long) a, (NodeId Node, long) b) =>
        (a.Node == _nodeA ? 0 : 1) - (b.Node == _nodeA ? 0 : 1);

    private SavedPeerState Load(Instant now)
    {
        using var store = StoreFiles.Open(_folder);
        return store.Reputation.Load([], now);
    }

    private static RememberedPeer CreateAnchor(int i) => new(
        NodeId.FromPublicKey(BitConverter.GetBytes(i)),
        new IPEndPoint(new IPAddress([203, 0, (byte)(i >> 8), (byte)i]), 7000));
}
