using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Storage.Audits;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class ChallengeRateLimiterTests
{
    private readonly FakeTimeProvider _time = new();

    private static NodeId CreatePeerId(int number) => new(Hash256.Compute([(byte)number]));

    [Fact]
    public void TryTake_AfterAuditsAtDrillPace_StillAllowsReleaseProofs()
    {
        const int Slices = 40;
        var (budget, peer) = (new ChallengeRateLimiter(_time, () => TimingProfile.Drill), CreatePeerId(1));
        for (var audit = 0; audit < 100 * Slices; audit++)
        {
            budget.TryTake(peer, leaves: 1);
            _time.Advance(TimeSpan.FromMilliseconds(TimingProfile.Drill.AuditMs / Slices));
        }

        Assert.Equal(Slices, Enumerable.Range(0, Slices).Count(_ => budget.TryTake(peer, leaves: 3)));
    }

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

    [Fact]
    public void TryTake_WithAFullTable_ForgetsThePeersOnlyForANewOne()
    {
        var (budget, greedy) = (new ChallengeRateLimiter(_time), CreatePeerId(1));
        for (var i = 0; i < ChallengeRateLimiter.Burst; i++) budget.TryTake(greedy);
        for (var n = 1; n < 4096; n++) budget.TryTake(new NodeId(Hash256.Compute(BitConverter.GetBytes(n))));
        for (var i = 0; i < 2; i++) Assert.False(budget.TryTake(greedy));
        budget.TryTake(CreatePeerId(2));
        Assert.True(budget.TryTake(greedy));
    }

    [Fact]
    public void Handover_IsFreeForAFewReadsOfTheSlice_AmongAllPeers()
    {
        var (budget, challenge) = (new ChallengeRateLimiter(_time), new PossessionChallenge(default, default, 0, 8));
        int TakeAll(byte peer)
        {
            var taken = 0;
            for (; budget.TryTake(CreatePeerId(peer)); taken++)
                budget.TryRefundHandover(CreatePeerId(peer), challenge, pieces: 1_024);
            return taken;
        }

        Assert.Equal(520 + ChallengeRateLimiter.Burst, TakeAll(1));
        Assert.Equal(ChallengeRateLimiter.Burst, TakeAll(2));
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(520 + ChallengeRateLimiter.Burst, TakeAll(2));
    }
}
