using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class ClockMonitorTests
{
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly Instant _now = new(1_000_000, 1_800_000_000_000);

    private readonly ClockMonitor _monitor = new();

    private static NodeId Peer(byte number) => new(Hash256.Compute([number]));

    [Fact]
    public void GetSuspectReason_WithoutPeerClocks_IsNull()
    {
        _monitor.Sample(_now, _timings);
        _monitor.Sample(_now.Plus(1000), _timings);
        Assert.Null(_monitor.GetSuspectReason(_now.Plus(1000), _timings));
    }

    [Theory]
    [InlineData(3_600_000)]
    [InlineData(-86_400_000)]
    [InlineData(12L * 365 * 86_400_000)]
    public void GetSuspectReason_AfterClockChange_LastsTwoReleaseWaits(long byMs)
    {
        _monitor.Sample(_now, _timings);
        var after = new Instant(_now.MonotonicMs + 1000, _now.UnixMs + 1000 + byMs);
        _monitor.Sample(after, _timings);
        Assert.Equal("this node's clock was changed recently", _monitor.GetSuspectReason(after, _timings));
        var later = after.Plus(2 * _timings.ReleaseWaitMs);
        _monitor.Sample(later, _timings);
        Assert.Null(_monitor.GetSuspectReason(later, _timings));
    }

    [Fact]
    public void GetSuspectReason_SmallCorrection_IsNull()
    {
        _monitor.Sample(_now, _timings);
        _monitor.Sample(new Instant(_now.MonotonicMs + 1000, _now.UnixMs + 1500), _timings);
        Assert.Null(_monitor.GetSuspectReason(_now, _timings));
    }

    [Fact]
    public void GetSuspectReason_IsSetOnlyWhileMostPeersDiffer()
    {
        var off = _now.UnixMs + _timings.ClockSkewMs + 1;
        _monitor.OnPeerClock(Peer(1), off, _now);
        _monitor.OnPeerClock(Peer(2), _now.UnixMs, _now);
        Assert.Null(_monitor.GetSuspectReason(_now, _timings));
        _monitor.OnPeerClock(Peer(3), off, _now);
        Assert.Equal(
            "the clocks of 2 of 3 other nodes differ from this node's", _monitor.GetSuspectReason(_now, _timings));
        _monitor.Forget(Peer(3));
        Assert.Null(_monitor.GetSuspectReason(_now, _timings));
    }

    [Fact]
    public void GetPeersAheadMs_IsMedianOffset_AndIsKeptAfterPeersLeave()
    {
        var hour = TestRecords.Hour;
        Assert.Equal(0, _monitor.GetPeersAheadMs(_now, _timings));
        foreach (var (peer, ahead) in new[] { (1, hour), (2, 2 * hour), (3, -hour) })
            _monitor.OnPeerClock(Peer((byte)peer), _now.UnixMs + ahead, _now);
        Assert.Equal(hour, _monitor.GetPeersAheadMs(_now, _timings));

        // The local clock is changed while the peers' clocks are not.
        Assert.Equal(0, _monitor.GetPeersAheadMs(_now with { UnixMs = _now.UnixMs + hour }, _timings));
        Assert.Equal(-hour, _monitor.GetPeersAheadMs(_now with { UnixMs = _now.UnixMs + 2 * hour }, _timings));

        // With two peers the smaller offset counts, so one that agrees outweighs one that does not.
        _monitor.Forget(Peer(3));
        Assert.Equal(hour, _monitor.GetPeersAheadMs(_now, _timings));
        _monitor.Forget(Peer(1));
        _monitor.Forget(Peer(2));
        Assert.Equal(2 * hour, _monitor.GetPeersAheadMs(_now, _timings));
        _monitor.OnPeerClock(Peer(4), _now.UnixMs, _now);
        Assert.Equal(0, _monitor.GetPeersAheadMs(_now, _timings));
    }
}
