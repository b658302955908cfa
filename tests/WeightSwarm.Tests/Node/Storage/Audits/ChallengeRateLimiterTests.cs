using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Audits;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class ChallengeRateLimiterTests
{
    private readonly FakeTimeProvider _time = new();

    private static NodeId CreatePeerId(byte number) => new(Hash256.Compute([number]));

    [Fact]
    public void TryTake_AfterBurst_RejectsOnlyThatPeerUntilRefilled()
    {
        var budget = new ChallengeRateLimiter(_time);
        for (var i = 0; i < ChallengeRateLimiter.Burst; i++) Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.False(budget.TryTake(CreatePeerId(1)));
        Assert.True(budget.TryTake(CreatePeerId(2)));
        _time.Advance(TimeSpan.FromSeconds(4));
        Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.False(budget.TryTake(CreatePeerId(1)));
    }

    [Fact]
    public void TryTake_SingleLeaves_CountAQuarter()
    {
        var budget = new ChallengeRateLimiter(_time);
        int TakeAll() => Enumerable.Range(0, 1_000).Count(_ => budget.TryTake(CreatePeerId(1), leaves: 1));
        Assert.Equal(4 * ChallengeRateLimiter.Burst, TakeAll());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(budget.TryTake(CreatePeerId(1), leaves: 2));
        Assert.Equal(2, TakeAll());
    }

    [Fact]
    public void TryTake_AfterLongPause_AllowsOnlyOneBurst()
    {
        var budget = new ChallengeRateLimiter(_time);
        for (var i = 0; i < ChallengeRateLimiter.Burst; i++) budget.TryTake(CreatePeerId(1));
        _time.Advance(TimeSpan.FromHours(5));
        for (var i = 0; i < ChallengeRateLimiter.Burst; i++) Assert.True(budget.TryTake(CreatePeerId(1)));
        Assert.False(budget.TryTake(CreatePeerId(1)));
    }
}
