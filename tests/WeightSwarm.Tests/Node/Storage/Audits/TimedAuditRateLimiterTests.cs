using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Audits;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class TimedAuditRateLimiterTests
{
    private readonly FakeTimeProvider _time = new();

    private static NodeId CreatePeerId(int number) => new(Hash256.Compute([(byte)number]));

    [Fact]
    public void TryTake_OnePeer_AllowsBurstThenOnePerNinetyMinutes()
    {
        var budget = new TimedAuditRateLimiter(_time);
        for (var i = 0; i < TimedAuditRateLimiter.Burst; i++) Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.False(budget.TryTake(CreatePeerId(1)));
        Assert.True(budget.TryTake(CreatePeerId(2)));
        _time.Advance(TimeSpan.FromMinutes(89));
        Assert.False(budget.TryTake(CreatePeerId(1)));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.False(budget.TryTake(CreatePeerId(1)));
    }

    [Fact]
    public void TryTake_ManyPeers_AreBoundByTotalBudget()
    {
        var budget = new TimedAuditRateLimiter(_time);
        Assert.Equal(
            TimedAuditRateLimiter.TotalBurst, Enumerable.Range(0, 100).Count(n => budget.TryTake(CreatePeerId(n))));
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(2, Enumerable.Range(0, 100).Count(n => budget.TryTake(CreatePeerId(n))));
        // Ten days of constant requests: one is granted every five minutes.
        var granted = 0;
        for (var minute = 0; minute < 14_400; minute++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            for (var n = 0; n < 100; n++)
                if (budget.TryTake(CreatePeerId(n)))
                    granted++;
        }
        Assert.InRange(granted, 2_800, 2_881);
    }
}
