using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>The network splits into four partitions and heals, alternating every ten minutes for six hours.</summary>
internal sealed class FlappingFour : RealScenario
{
    public override string Name => "flap-4";
    public override string Description =>
        "four partitions split or heal every 10 min for 6 h; no oscillation, no releases";
    public override int DefaultNodes => 24;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var sides = world.Nodes.Select(_ => (int)world.Random.NextBelow(4)).ToArray();
        var started = new SortedDictionary<(int Side, Core.Common.Values.Hash256 Model, int Slice), int>();
        world.FetchStarted = (node, model, slice) =>
        {
            var key = (sides[node.Number], model, slice);
            started[key] = started.GetValueOrDefault(key) + 1;
        };
        for (var flap = 0; flap < 18; flap++)
        {
            world.Net.Partition(node => sides[node]);
            world.RunFor(10 * Minute);
            world.Net.Partition(_ => 0);
            world.RunFor(10 * Minute);
        }
        AssertNothingReleased(world);
        figures["fetches while flapping"] = started.Values.Sum();
        // A claim lasts longer than six hours, so each side fetches a slice at most once.
        foreach (var ((side, _, slice), count) in started)
            if (count > 1)
                throw new ScenarioFailedException($"side {side} claimed slice {slice} {count} times");
        world.FetchStarted = null;
        AssertConverges(world, figures, 5 * Minute);
    }
}
