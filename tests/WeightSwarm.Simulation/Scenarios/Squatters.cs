using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Twenty members of a private network are first to claim every under-replicated slice, keep renewing their claims, and
/// never fetch. The first new model is delayed by the claim timeout, the second not at all. In the lying variant they
/// also report progress, and respond to challenges with silence, a denial, "busy" or wrong data. That must not delay
/// anyone longer than reporting no progress would.
/// </summary>
internal sealed class Squatters(string name, bool lies) : RealScenario
{
    private const int SquatterCount = 20, NewSlices = 16;

    // How the liars respond to a progress challenge.
    private static readonly StorageChallengeOutcome[] _responses =
        [StorageChallengeOutcome.Offline, StorageChallengeOutcome.Failed, StorageChallengeOutcome.NotHeld,
            StorageChallengeOutcome.Unknown];

    public override string Name => name;
    public override string Description => lies
        ? "20 members claim every needed slice and report progress that they cannot prove"
        : "20 members claim every needed slice and fetch nothing; their claims are soon ignored";
    public override int DefaultNodes => 12;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        base.Build(seed, nodes + SquatterCount, trace);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var honest = world.Nodes.Length - SquatterCount;
        var crowd = new SybilGroup(world, honest, SquatterCount);
        SetQuota(world, 100L << 30);
        StartFirst(world, honest, Second);
        world.RunFor(10 * Minute);
        var baseline = MeasureTimeToTwoCopies(world, honest, 0, claim: null);
        crowd.Join(Minute, streams: 3);
        world.RunFor(Hour);
        var claim = crowd.Squat(lies);
        world.Progress.HostileResponse = node => _responses[node.Number % _responses.Length];
        world.RunFor(Hour);
        var first = MeasureTimeToTwoCopies(world, honest, 1, claim);
        var second = MeasureTimeToTwoCopies(world, honest, 2, claim);
        world.RunFor(Day);
        var later = MeasureTimeToTwoCopies(world, honest, 3, claim);
        figures["s to two copies without squatters"] = baseline / Second;
        figures["s to two copies at first"] = first / Second;
        figures["s to two copies of the second model"] = second / Second;
        figures["s to two copies a day later"] = later / Second;
        figures["s to target copies"] = WaitForCopies(world, Copies, 2 * Day) / Second;
        var timeout = world.Timings.LastCopy.ClaimTtlMs;
        var steps = 3 * world.Timings.LastCopy.StepMs + world.Timings.PlanMs;
        if (lies)
        {
            figures["challenges of progress"] = world.Progress.Outcomes.Values.Sum();
            figures["challenges of progress of a claim, most"] = world.Progress.CountByClaim.Values.DefaultIfEmpty(0)
                .Max();
            foreach (var took in (long[])[first, second, later]) AssertWithin("a", took, 2 * timeout + Minute);
            return;
        }
        AssertWithin("the first", first, baseline + SybilGroup.SquatMs + timeout + steps);
        AssertWithin("the second", second, baseline + steps);
        // Squatters get another chance after a day, and use it.
        AssertWithin("the next day's", later, baseline + SybilGroup.SquatMs + timeout + steps);
    }

    private static void AssertWithin(string which, long tookMs, long maxMs)
    {
        if (tookMs > maxMs)
            throw new ScenarioFailedException(
                $"{which} new model reached two copies after {tookMs / Second} s; the limit is {maxMs / Second} s");
    }

    private long MeasureTimeToTwoCopies(SimWorld world, int honest, int number, Action? claim)
    {
        var entry = world.AddModel((int)world.Random.NextBelow(honest), number, NewSlices, (lies ? 16 : 1) * MiB);
        claim?.Invoke();
        return world.RunUntil(
            "two copies of a new model", Day, world.FetchStepMs,
            () => Enumerable.Range(0, entry.Slices).All(s => world.Oracle.GetHolders(entry.ModelId, s).Count >= 2),
            world.DescribeCopies);
    }
}
