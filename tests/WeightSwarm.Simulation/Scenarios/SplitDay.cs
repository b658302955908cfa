using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>The network splits into two halves for a day, then heals.</summary>
internal sealed class SplitDay : RealScenario
{
    public override string Name => "split-day";
    public override string Description =>
        "two halves for 24 h, real timings; each keeps its copies, views converge in 5 min";
    public override int DefaultNodes => 24;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var half = world.Random.Pick(world.Nodes.Length, world.Nodes.Length / 2);
        var before = new[] { CountCopiesOn(world, n => !half.Contains(n)), CountCopiesOn(world, half.Contains) };
        world.Net.Partition(node => half.Contains(node) ? 1 : 0);
        for (var hour = 0; hour < 24; hour++)
        {
            world.RunFor(Hour);
            AssertHalvesKeepCopies(
                before, [CountCopiesOn(world, n => !half.Contains(n)), CountCopiesOn(world, half.Contains)]);
        }
        world.Net.Partition(_ => 0);
        AssertConverges(world, figures, 5 * Minute);
        world.RunFor(Day);
        AssertHalvesKeepCopies(
            before, [CountCopiesOn(world, n => !half.Contains(n)), CountCopiesOn(world, half.Contains)]);
        var maxCopies = CountCopiesOn(world, _ => true).Values.Max();
        figures["most copies"] = maxCopies;
        // Each half creates only the replicas it lacks.
        if (maxCopies > 2 * Copies)
            throw new ScenarioFailedException($"a slice has {maxCopies} copies: {world.DescribeCopies()}");
        AssertNothingReleased(world);
    }

    private static void AssertHalvesKeepCopies(
        SortedDictionary<(Core.Common.Values.Hash256, int), int>[] before,
        SortedDictionary<(Core.Common.Values.Hash256, int), int>[] now)
    {
        for (var side = 0; side < 2; side++)
            foreach (var (key, copies) in before[side])
                if (now[side][key] < copies)
                    throw new ScenarioFailedException(
                        $"side {side} had {copies} copies of slice {key.Item2} and now has {now[side][key]}");
    }
}
