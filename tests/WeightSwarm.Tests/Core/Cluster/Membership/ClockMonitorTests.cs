using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class ClockMonitorTests
{
    private static readonly Timings _timings = Timings.Real;
    private static readonly Instant _now = new(1_000_000, 1_800_000_000_000);

    private readonly ClockMonitor _watch = new();

    private static NodeId Peer(byte number) => new(Hash256.Compute([number]));

    [Fact]
    public void WhySuspect_NothingHeard_IsNull()
    {
        _watch.Sample(_now, _timings);
        _watch.Sample(_now.Plus(1000), _timings);
        Assert.Null(_watch.GetSuspectReason(_now.Plus(1000), _timings));
    }

    [Theory]
    [InlineData(3_600_000)]
    [InlineData(-86_400_000)]
    [InlineData(12L * 365 * 86_400_000)]
    public void WhySuspect_ClockWasSet_ForTwoWaits(long byMs)
    {
        _watch.Sample(_now, _timings);
        var after = new Instant(_now.MonotonicMs + 1000, _now.UnixMs + 1000 + byMs);
        _watch.Sample(after, _timings);
        Assert.Equal("its clock was changed recently", _watch.GetSuspectReason(after, _timings));
        var later = after.Plus(2 * _timings.ReleaseWaitMs);
        _watch.Sample(later, _timings);
        Assert.Null(_watch.GetSuspectReason(later, _timings));
    }

    [Fact]
    public void WhySuspect_SmallCorrection_IsNull()
    {
        _watch.Sample(_now, _timings);
        _watch.Sample(new Instant(_now.MonotonicMs + 1000, _now.UnixMs + 1500), _timings);
        Assert.Null(_watch.GetSuspectReason(_now, _timings));
    }

    [Fact]
    public void WhySuspect_MostPeersDiffer_UntilTheyDoNot()
    {
        var off = _now.UnixMs + _timings.ClockSkewMs + 1;
        _watch.OnPeerClock(Peer(1), off, _now);
        _watch.OnPeerClock(Peer(2), _now.UnixMs, _now);
        Assert.Null(_watch.GetSuspectReason(_now, _timings));
        _watch.OnPeerClock(Peer(3), off, _now);
        Assert.Equal("the clocks of 2 of 3 peers differ from its own", _watch.GetSuspectReason(_now, _timings));
        _watch.Forget(Peer(3));
        Assert.Null(_watch.GetSuspectReason(_now, _timings));
    }

    [Fact]
    public void PeersAhead_IsTheMiddleOfTheirClocks_AndStandsWhenTheyAreGone()
    {
        var hour = TestRecords.Hour;
        Assert.Equal(0, _watch.GetPeersAheadMs(_now, _timings));
        foreach (var (peer, ahead) in new[] { (1, hour), (2, 2 * hour), (3, -hour) })
            _watch.OnPeerClock(Peer((byte)peer), _now.UnixMs + ahead, _now);
        Assert.Equal(hour, _watch.GetPeersAheadMs(_now, _timings));

        // The local clock is changed while the peers' clocks are not.
        Assert.Equal(0, _watch.GetPeersAheadMs(_now with { UnixMs = _now.UnixMs + hour }, _timings));
        Assert.Equal(-hour, _watch.GetPeersAheadMs(_now with { UnixMs = _now.UnixMs + 2 * hour }, _timings));

        // With two peers the smaller offset counts, so one that agrees outweighs one that does not.
        _watch.Forget(Peer(3));
        Assert.Equal(hour, _watch.GetPeersAheadMs(_now, _timings));
        _watch.Forget(Peer(1));
        _watch.Forget(Peer(2));
        Assert.Equal(2 * hour, _watch.GetPeersAheadMs(_now, _timings));
        _watch.OnPeerClock(Peer(4), _now.UnixMs, _now);
        Assert.Equal(0, _watch.GetPeersAheadMs(_now, _timings));
    }
}
