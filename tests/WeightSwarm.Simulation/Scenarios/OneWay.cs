using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A fifth of the node pairs cannot communicate or can dial in only one direction, and a fifth of the nodes are behind
/// NAT and accept no connections.
/// </summary>
internal sealed class OneWay : RealScenario
{
    public override string Name => "one-way";
    public override string Story =>
        "20 % of links one-way, 20 % of nodes behind NAT; no false absences, no needless copies";
    public override int DefaultNodes => 30;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        foreach (var node in world.Random.Pick(world.Nodes.Length - 1, world.Nodes.Length / 5))
            world.Net.Terrain.DialsOnly[node + 1] = true;
        Fill(world, figures);
        for (var a = 0; a < world.Nodes.Length; a++)
            for (var b = 0; b < world.Nodes.Length; b++)
                if (a != b && world.Random.NextBelow(10) == 0)
                    Spoil(world, a, b);
        world.Net.DeliverWaiting();
        var before = world.Metrics.FetchesStarted;
        NobodyIsMissed(world, Day, 2 * Minute);
        figures["needless copies"] = world.Metrics.FetchesStarted - before;
        if (world.Metrics.FetchesStarted > before)
            throw new ScenarioFailedException($"{world.Metrics.FetchesStarted - before} needless fetches were started");
        NothingIsReleased(world);
        ConvergesAgain(world, figures, 5 * Minute);
    }

    private static void Spoil(SimWorld world, int a, int b)
    {
        if (world.Random.NextBelow(2) == 0) world.Net.Terrain.Block(a, b);
        else world.Net.Terrain.Forbid(a, b);
    }
}
