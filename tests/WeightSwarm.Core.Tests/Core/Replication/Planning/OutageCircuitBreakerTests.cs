using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class OutageCircuitBreakerTests
{
    private const long Hour = 3_600_000;

    private static OutageCircuitBreaker CreateSettled(int seen, TimingProfile? timings = null)
    {
        var breaker = new OutageCircuitBreaker(timings ?? TimingProfile.Real);
        for (var hour = 0; hour < 24; hour++) breaker.Observe(seen, 8, 8, SwarmFixture.Now.Plus(hour * Hour));
        return breaker;
    }

    private static bool ObserveAt(OutageCircuitBreaker breaker, int seen, long hours = 24, int reached = 8) =>
        breaker.Observe(seen, reached, 8, SwarmFixture.Now.Plus(hours * Hour));

    [Theory]
    [InlineData(100, 86, false)]
    [InlineData(100, 84, true)]
    [InlineData(5, 4, false)]
    [InlineData(5, 3, false)]
    [InlineData(5, 2, true)]
    [InlineData(10, 8, false)]
    [InlineData(10, 7, true)]
    [InlineData(100, 200, false)]
    public void Observe_NodesVanishTogether_OpensBelow85PercentAndThreeNodes(int before, int after, bool open) =>
        Assert.Equal(open, ObserveAt(CreateSettled(before), after, hours: 23));

    [Fact]
    public void Observe_FirstReading_IsTheAverage() =>
        Assert.False(ObserveAt(new OutageCircuitBreaker(TimingProfile.Real), 3));

    [Fact]
    public void Observe_PermanentLoss_ClosesWithinAWindow()
    {
        var breaker = CreateSettled(100);
        Assert.True(ObserveAt(breaker, 70));
        var hour = 25;
        while (ObserveAt(breaker, 70, hour)) hour++;
        // 70 is 85 % of the average once the average has fallen to 82.3: exp(-t / 3 d) = 0.41, t = 2.7 days.
        Assert.InRange(hour - 24, 60, 70);
    }

    [Fact]
    public void Observe_ManyShortSteps_AverageLikeOneLongStep()
    {
        var breaker = CreateSettled(1000, TimingProfile.Drill);
        var at = 24 * Hour;
        for (var second = 0; second < 60; second++)
            breaker.Observe(500, 8, 8, SwarmFixture.Now.Plus(at + second * 1000));
        // After one window, 1/e of the difference remains. The first step lasted an hour.
        Assert.InRange(breaker.AverageSeen, 500, 700);
    }

    [Theory]
    [InlineData(4, 8, false)]
    [InlineData(3, 8, true)]
    [InlineData(1, 4, true)]
    [InlineData(2, 4, false)]
    [InlineData(0, 2, false)]
    [InlineData(0, 0, false)]
    public void Observe_FewMonitoredNodesReachable_Opens(int reached, int monitored, bool open) =>
        Assert.Equal(
            open, new OutageCircuitBreaker(TimingProfile.Real).Observe(50, reached, monitored, SwarmFixture.Now));

    [Fact]
    public void CountRecentlySeen_IncludesBrieflyOfflineNodes()
    {
        var view = new SwarmFixture().WithCopies(3).Node(1, absentMs: 99_000).Node(2).Node(3, absentMs: 8_000)
            .Node(4, absentMs: 8_001).SeenBy(1);
        Assert.Equal(3, OutageCircuitBreaker.CountRecentlySeen(view, SwarmFixture.Now));
    }
}
