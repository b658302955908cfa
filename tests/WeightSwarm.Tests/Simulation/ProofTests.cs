using WeightSwarm.Simulation.Proofs;

namespace WeightSwarm.Tests.Simulation;

/// <summary>A short run of tests/simulate proofs --trials 1000000.</summary>
public sealed class ProofTests
{
    private const ulong Seed = 3;

    [Fact]
    public void HonestProofsNeverFail_AndMutatedProofsNeverPass()
    {
        var tally = ProofTally.Run(10_000, Seed);
        Assert.Equal((10_000, 0, 0, null), (tally.Trials, tally.FalseFailures, tally.Accepted, tally.FirstWrong));
        Assert.InRange(tally.Lost, 300, 700);
    }
}
