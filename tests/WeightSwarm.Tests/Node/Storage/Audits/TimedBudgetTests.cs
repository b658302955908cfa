using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Audits;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class TimedBudgetTests
{
    private readonly FakeTimeProvider _time = new();

    private static NodeId Peer(int number) => new(Hash256.Compute([(byte)number]));

    [Fact]
    public void TryTake_OfOnePeer_IsEightAndOneInNinetyMinutes()
    {
        var budget = new TimedBudget(_time);
        for (var i = 0; i < TimedBudget.Burst; i++) Assert.True(budget.TryTake(Peer(1)));
        Assert.False(budget.TryTake(Peer(1)));
        Assert.True(budget.TryTake(Peer(2)));
        _time.Advance(TimeSpan.FromMinutes(89));
        Assert.False(budget.TryTake(Peer(1)));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(budget.TryTake(Peer(1)));
        Assert.False(budget.TryTake(Peer(1)));
    }

    [Fact]
    public void TryTake_OfManyPeers_IsNoMoreThanThatOfAll()
    {
        var budget = new TimedBudget(_time);
        Assert.Equal(TimedBudget.TotalBurst, Enumerable.Range(0, 100).Count(n => budget.TryTake(Peer(n))));
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(2, Enumerable.Range(0, 100).Count(n => budget.TryTake(Peer(n))));
        // Ten days of constant requests: one is granted every five minutes.
        var made = 0;
        for (var minute = 0; minute < 14_400; minute++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            for (var n = 0; n < 100; n++)
                if (budget.TryTake(Peer(n)))
                    made++;
        }
        Assert.InRange(made, 2_800, 2_881);
    }
}
