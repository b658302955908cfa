using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.Trims;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Randomised trials of the release rule, including checks that the trial catches an incorrect rule.</summary>
public sealed class TrimTests
{
    private const ulong FirstSeed = 1;

    public static TheoryData<int, int> Cells => new() { { 0, 1 }, { 0, 8 }, { 30, 1 }, { 30, 8 }, { 100, 4 } };

    [Theory]
    [MemberData(nameof(Cells))]
    public void ReleaseRule_UnderAllFaults_NeverGoesBelowTheFloor(int drainPercent, int maxSurplus) =>
        AssertFloorHolds(drainPercent, maxSurplus, trials: 1_000);

    [Theory]
    [MemberData(nameof(Cells))]
    [Trait("takes", "soak")]
    public void ReleaseRule_InManyTrials_NeverGoesBelowTheFloor(int drainPercent, int maxSurplus) =>
        AssertFloorHolds(drainPercent, maxSurplus, trials: 4_000);

    [Fact]
    [Trait("takes", "medium")]
    public void ReleaseRule_WithTicketsOnlyInGossip_HoldsWithinItsAssumptions()
    {
        var setting = new TrimSetting { Rule = TrimRule.TicketedByGossipAlone, PartitionPercent = 0 };
        Assert.Equal(0, TrimTally.Run(setting, 4_000, FirstSeed).BelowFloor);
    }

    [Fact]
    public void ReleaseRule_WithWaitShorterThanDelayAndSkew_GoesBelowTheFloor()
    {
        var shortWait = new TrimSetting
        {
            Rule = TrimRule.TicketedByGossipAlone,
            Timings = TimingProfile.Real with { ReleaseWaitMs = 30_000 },
        };
        Assert.True(TrimTally.Run(shortWait, 300, FirstSeed).BelowFloor > 30);
    }

    [Fact]
    public void NaiveRule_UnderTheSameFaults_GoesBelowTheFloor()
    {
        var tally = TrimTally.Run(new TrimSetting { Rule = TrimRule.Naive }, 300, FirstSeed);
        Assert.True(tally.BelowFloor > 100 && tally.BelowTarget > 10);
    }

    [Fact]
    public void ProductionTimings_MeetTheReleaseRulesAssumptions()
    {
        // Anti-entropy with every neighbour bounds the delay; the allowed clock skew counts twice.
        var timings = TimingProfile.Real;
        Assert.True(timings.ReleaseWaitMs >= timings.ReconcileMs + 2 * timings.ClockSkewMs);
        foreach (var any in new[] { TimingProfile.Real, TimingProfile.Drill })
        {
            Assert.True(any.ReleaseWaitMs > any.ProofValidityMs);
            Assert.True(any.IntentTtlMs > any.ReleaseWaitMs + any.ProofValidityMs + any.ClockSkewMs);
            Assert.True(any.IntentTtlMs <= any.LeaseTtlMs);
        }
    }

    [Fact]
    public void ConcurrentRescues_LeaveTwoCopies() =>
        AssertFloorHolds(new TrimSetting { LeavesTwo = true, MaxSurplus = 3 }, trials: 2_000);

    /// <summary>Three to five holders all leave, and none knows that the others are about to.</summary>
    [Fact]
    public void ConcurrentHandovers_LeaveTwoCopies_OnlyWithTheTicketsAndTheWait()
    {
        var leaving = new TrimSetting { LeavesTwo = true, DrainPercent = 100, MaxSurplus = 3 };
        var withoutWait = leaving with
        {
            Rule = TrimRule.TicketedByGossipAlone,
            Timings = TimingProfile.Real with { ReleaseWaitMs = 30_000 },
        };

        AssertFloorHolds(leaving, trials: 2_000);
        Assert.True(TrimTally.Run(withoutWait, 300, FirstSeed).BelowFloor > 0);
        Assert.True(TrimTally.Run(leaving with { Rule = TrimRule.Naive }, 300, FirstSeed).BelowFloor > 0);
    }

    private static void AssertFloorHolds(int drainPercent, int maxSurplus, int trials) =>
        AssertFloorHolds(new TrimSetting { DrainPercent = drainPercent, MaxSurplus = maxSurplus }, trials);

    private static void AssertFloorHolds(TrimSetting setting, int trials)
    {
        var tally = TrimTally.Run(setting, trials, FirstSeed);
        Assert.True(tally.BelowFloor == 0,
            $"{tally.BelowFloor} of {tally.Trials} trials went below the floor, first with seed " +
            $"{tally.FirstFailingSeed}");
        Assert.True(tally.Released > 0, "no replica was released, so the trial proves nothing");
    }
}
