using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A fifth of the node pairs cannot communicate or can dial in only one direction, and a fifth of the nodes are behind
/// NAT and accept no connections.
/// </summary>
internal sealed class OneWay : RealScenario
{
    public override string Name => "one-way";
    public override string Description =>
        "20 % of links one-way, 20 % of nodes behind NAT; no false absences, no needless copies";
    public override int DefaultNodes => 30;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        foreach (var node in world.Random.Pick(world.Nodes.Length - 1, world.Nodes.Length / 5))
            world.Net.Topology.BehindNat[node + 1] = true;
        Fill(world, figures);
        for (var a = 0; a < world.Nodes.Length; a++)
            for (var b = 0; b < world.Nodes.Length; b++)
                if (a != b && world.Random.NextBelow(10) == 0)
                    BreakLink(world, a, b);
        world.Net.DeliverWaiting();
        var before = world.Metrics.FetchesStarted;
        AssertNoLastingFalseAbsence(world, Day, 2 * Minute);
        figures["needless copies"] = world.Metrics.FetchesStarted - before;
        if (world.Metrics.FetchesStarted > before)
            throw new ScenarioFailedException($"{world.Metrics.FetchesStarted - before} needless fetches were started");
        AssertNothingReleased(world);
        AssertConverges(world, figures, 5 * Minute);
    }

    private static void BreakLink(SimWorld world, int a, int b)
    {
        if (world.Random.NextBelow(2) == 0) world.Net.Topology.Block(a, b);
        else world.Net.Topology.ForbidDial(a, b);
    }
}
