using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class SlowPathProbeTests
{
    [Fact]
    public void FastDownload_TriesNothing()
    {
        Assert.Empty(Poll(SlowPathProbe.ForOtherPaths(), 3600, (_, _) => 300_000));
        Assert.Empty(Poll(SlowPathProbe.ForParallelConnections(), 3600, (_, _) => 2_400_000));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(16_000)]
    public void Trickle_GetsAnotherPathWithinSeconds_AndKeepsIt(long rate)
    {
        var open = Poll(SlowPathProbe.ForOtherPaths(), 3600, (_, isOpen) => isOpen ? 2_000_000 : rate);

        Assert.Equal(10, open[0]);
        Assert.InRange(open.Count, 3500, 3600);
    }

    [Fact]
    public void DoubledShareOfTheSameBottleneck_IsNotWorthARelay()
    {
        var open = Poll(SlowPathProbe.ForOtherPaths(), 3600, (_, isOpen) => isOpen ? 100_000 : 50_000);

        Assert.InRange(open.Count, 15, 90);
    }

    [Fact]
    public void OwnDownloadLimit_IsNotASlowPath() =>
        Assert.Empty(Poll(SlowPathProbe.ForOtherPaths(), 3600, (_, _) => 90_000, ownLimit: 100_000));

    [Fact]
    public void RecoveredFirstPath_EndsTheUseOfTheRelay()
    {
        var open = Poll(
            SlowPathProbe.ForOtherPaths(), 3600, (second, isOpen) => isOpen || second > 100 ? 2_000_000 : 16_000);

        Assert.InRange(open[^1], 600, 660);
    }

    [Fact]
    public void ParallelConnections_AreKeptForASmallerGain()
    {
        var open = Poll(SlowPathProbe.ForParallelConnections(), 300, (_, isOpen) => isOpen ? 500_000 : 300_000);

        Assert.Equal(Enumerable.Range(4, 296), open);
    }

    [Fact]
    public void TimeWithoutASource_IsNotMeasured()
    {
        var probe = SlowPathProbe.ForOtherPaths();
        probe.Update(0, 0, 0);

        probe.RestartMeasurement();

        Assert.False(probe.Update(0, 0, 60_000));
        Assert.True(probe.Update(0, 0, 70_000));
    }

    /// <summary>Polls once a second, and returns the seconds during which additional connections were open.</summary>
    private static List<int> Poll(SlowPathProbe probe, int seconds, Func<int, bool, long> getRate, long ownLimit = 0)
    {
        List<int> open = [];
        var (received, isOpen) = (0L, false);
        for (var second = 0; second < seconds; second++)
        {
            isOpen = probe.Update(received, ownLimit, second * 1000L) || isOpen && probe.WantsConnections;
            if (isOpen) open.Add(second);
            received += getRate(second, isOpen);
        }
        return open;
    }
}
