using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Based on FoundationDB's swizzle-clogging test: a random subset of nodes is disconnected one by one and reconnected
/// in a different order, while 1% of frames are lost and streams break.
/// </summary>
internal sealed class SwizzleClog : RealScenario
{
    public override string Name => "swizzle-clog";
    public override string Description =>
        "random nodes are cut off one by one and reconnected in a different order, with loss";
    public override int DefaultNodes => 20;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        world.Net.LostPerThousand = 10;
        for (var round = 0; round < 4; round++) Swizzle(world);
        world.Net.LostPerThousand = 0;
        AssertNothingReleased(world);
        AssertConverges(world, figures, 5 * Minute);
        if (world.Releases.Released is not (0, 0)) throw new ScenarioFailedException("slices were released");
    }

    private static void Swizzle(SimWorld world)
    {
        var sides = new int[world.Nodes.Length];
        var clogged = world.Random.Pick(world.Nodes.Length, 1 + (int)world.Random.NextBelow(world.Nodes.Length - 1));
        foreach (var node in Shuffle(world, clogged)) MoveToSide(world, sides, node, node + 1);
        foreach (var node in Shuffle(world, clogged)) MoveToSide(world, sides, node, 0);
    }

    private static void MoveToSide(SimWorld world, int[] sides, int node, int side)
    {
        sides[node] = side;
        world.Net.Partition(n => sides[n]);
        for (var breaks = world.Random.NextBelow(4); breaks > 0; breaks--) world.Net.BreakRandomStream();
        world.RunFor(world.Random.NextBelow(40 * Minute));
    }

    private static List<int> Shuffle(SimWorld world, List<int> nodes) =>
        [.. nodes.OrderBy(_ => world.Random.Next()).ToList()];
}
