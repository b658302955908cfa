using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Gossip;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class LocalNodeHealthScoreTests
{
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly Instant _now = new(1_000_000, 1_800_000_000_000);

    private readonly LocalNodeHealthScore _health = new();

    [Theory]
    [InlineData(999, 0)]
    [InlineData(1_000, 1)]
    [InlineData(5_000, 2)]
    [InlineData(600_000, 8)]
    public void OnLag_RaisesScoreWithDelay(long byMs, int score)
    {
        _health.OnLag(byMs, _now, _timings);
        Assert.Equal(score, _health.GetScore(_now, _timings));
    }

    [Fact]
    public void Score_DropsByOnePerProbePeriod_AndReportsNextDueTime()
    {
        _health.OnLag(5_000, _now, _timings);
        Assert.Equal(_now.MonotonicMs + _timings.ProbeMs, _health.GetNextDueMs(_now, _timings));
        Assert.Equal(2, _health.GetScore(_now.Plus(_timings.ProbeMs - 1), _timings));
        Assert.Equal(1, _health.GetScore(_now.Plus(_timings.ProbeMs), _timings));
        var end = _now.Plus(2 * _timings.ProbeMs);
        Assert.Equal((0, long.MaxValue), (_health.GetScore(end, _timings), _health.GetNextDueMs(end, _timings)));
    }

    [Fact]
    public void UpdateResponding_LessThanHalf_DegradesAfterTwoPeriods_ThenRecovers()
    {
        _health.UpdateResponding(3, 8, _now, _timings);
        Assert.Equal(1, _health.GetScore(_now, _timings));
        var later = _now.Plus(2 * _timings.ProbeMs);
        Assert.Equal(LocalNodeHealthScore.DegradedScore, _health.GetScore(later, _timings));
        _health.UpdateResponding(8, 8, later, _timings);
        Assert.Equal(LocalNodeHealthScore.DegradedScore, _health.GetScore(later, _timings));
        Assert.Equal(0, _health.GetScore(later.Plus(3 * _timings.ProbeMs), _timings));
    }

    [Theory]
    [InlineData(4, 8)]
    [InlineData(0, 3)]
    [InlineData(0, 0)]
    public void UpdateResponding_HalfOrTooFewSubjects_KeepsScoreAtZero(int reached, int watched)
    {
        _health.UpdateResponding(reached, watched, _now, _timings);
        Assert.Equal(0, _health.GetScore(_now.Plus(9 * _timings.ProbeMs), _timings));
    }

    /// <summary>A lagging node reports why it is degraded, and reports no peer as down until it recovers.</summary>
    [Fact]
    public void LaggingCore_CastsNoDownVotes_UntilItRecovers()
    {
        var (bench, heard) = CreateMonitor();
        Assert.Equal(0, CountDownVotes(bench, heard, seconds: 2, lagMs: 0));

        Assert.Equal(0, CountDownVotes(bench, heard, seconds: 8, lagMs: 6_000));
        Assert.Contains("6000 ms late", bench.Core.DegradedReason, StringComparison.Ordinal);

        Assert.Equal(1, CountDownVotes(bench, heard, seconds: 18, lagMs: 0));
        Assert.Null(bench.Core.DegradedReason);
    }

    /// <summary>A longer timeout does not retract a down vote; only hearing from the node does.</summary>
    [Fact]
    public void DegradedCore_DoesNotRetractDownVote()
    {
        var (bench, heard) = CreateMonitor();
        Assert.Equal(1, CountObservations(bench, heard, seconds: 8, lagMs: 0, down: true));

        Assert.Equal(0, CountObservations(bench, heard, seconds: 4, lagMs: 6_000, down: false));

        var back = bench.OpenLink(3);
        bench.Frame(back, new V1.Frame { Ping = new V1.Ping { Nonce = 1 } });
        Assert.Equal(1, CountObservations(bench, heard, seconds: 1, lagMs: 0, down: false));
    }

    [Fact]
    public void SilentPeer_WithAnOpenStream_IsDownOnlyAfterTheToleratedDelay()
    {
        var (bench, heard) = CreateMonitor(toleratedDelayMs: 20_000);
        Assert.Equal(0, CountDownVotes(bench, heard, seconds: 19, lagMs: 0));
        Assert.Equal(1, CountDownVotes(bench, heard, seconds: 6, lagMs: 0));
    }

    [Fact]
    public void PeerWhoseStreamClosed_IsDown_DespiteTheToleratedDelay()
    {
        var (bench, heard) = CreateMonitor(toleratedDelayMs: 20_000);
        Assert.Equal(0, CountDownVotes(bench, heard, seconds: 5, lagMs: 0));
        bench.Handle(new CoreInput.SessionClosed(bench.Core.Peers.Single(peer => peer.Session != heard).Session));
        Assert.Equal(1, CountDownVotes(bench, heard, seconds: 4, lagMs: 0));
    }

    /// <summary>Creates a core that monitors node 3 and has a link to node 2.</summary>
    private static (CoreRig Bench, SessionId Heard) CreateMonitor(long toleratedDelayMs = 0)
    {
        var bench = new CoreRig(toleratedDelayMs: toleratedDelayMs);
        bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(IPAddress.Parse("10.9.9.9"), 7000, 7001)], "", "", false, "test", 0)));
        var heard = bench.OpenLink(2);
        bench.OpenLink(3);
        bench.Frame(heard, CoreRig.Push(bench.NodeRecord(3, 1, CoreRig.GetPeerAddress(3))));
        return (bench, heard);
    }

    private static int CountDownVotes(CoreRig bench, SessionId heard, int seconds, long lagMs) =>
        CountObservations(bench, heard, seconds, lagMs, down: true);

    /// <summary>Counts this node's observations while node 2 sends heartbeats and node 3 stays silent.</summary>
    private static int CountObservations(CoreRig bench, SessionId heard, int seconds, long lagMs, bool down)
    {
        List<CoreOutput> outputs = [];
        for (var second = 0; second < seconds; second++)
        {
            if (lagMs > 0) outputs.AddRange(bench.Handle(new CoreInput.EventLoopLagged(lagMs)));
            var record = bench.NodeRecord(2, (ulong)bench.Now.MonotonicMs, CoreRig.GetPeerAddress(2));
            outputs.AddRange(bench.Frame(heard, CoreRig.Push(record)));
            outputs.AddRange(bench.Ticks(1000));
        }
        return outputs.OfType<CoreOutput.SaveRecordRequest>().Count(p =>
            p.Record.Kind == RecordKind.Observation && p.Record.Author == bench.Core.Self &&
            RecordBodyCodec.ReadObservation(p.Record).Down == down);
    }
}
