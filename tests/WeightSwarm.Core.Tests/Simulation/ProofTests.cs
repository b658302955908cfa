using WeightSwarm.Simulation.Proofs;

namespace WeightSwarm.Tests.Simulation;

/// <summary>A short run of tests/simulate proofs --trials 1000000.</summary>
public sealed class ProofTests
{
    private const ulong Seed = 3;

    [Fact]
    public void HonestProofsNeverFail_AndMutatedProofsNeverPass() => AssertProofsHold(1_000);

    [Fact]
    [Trait("takes", "soak")]
    public void HonestProofsNeverFail_AndMutatedProofsNeverPass_InManyTrials() => AssertProofsHold(10_000);

    private static void AssertProofsHold(int trials)
    {
        var tally = ProofTally.Run(trials, Seed);
        Assert.Equal((trials, 0, 0, null), (tally.Trials, tally.FalseFailures, tally.Accepted, tally.FirstWrong));
        Assert.InRange(tally.Lost, trials * 3 / 100, trials * 7 / 100);
    }
}
