using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Sybil attack: ten hostile nodes join per honest node. They fetch every new slice first, really hold and prove it,
/// and falsely accuse the nodes they monitor. An honest node dies, then all hostile nodes vanish.
/// </summary>
internal sealed class Sybil(string name, int networks) : AttackScenario(PerHonest)
{
    private const int PerHonest = 10, NewModels = 4, MaxNodesPerSubnet = 8;
    private const int MinHonestCopies = Copies - Copies / 3;

    public override string Name => name;
    public override string Description =>
        $"ten hostile nodes per honest one, in {networks} /24s, fetch everything new, then vanish";
    public override int DefaultNodes => 12;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var honest = CountHonest(world);
        var crowd = new SybilGroup(world, honest, networks);
        SetUpHonestNetwork(world, honest, figures);
        crowd.Join(Hour, streams: 2);
        world.RunFor(2 * Hour);
        // Add models on other nodes: slices not yet replicated would be lost with the node that dies.
        var dead = 1 + (int)world.Random.NextBelow(honest - 1);
        for (var model = 0; model < NewModels; model++)
        {
            var at = (dead + 1 + (int)world.Random.NextBelow(honest - 1)) % honest;
            crowd.ClaimAndHold(world.AddModel(at, Models + model, Slices, 128 * MiB), 2 * Minute);
        }
        world.Stop(dead, hostToo: true);
        for (var hour = 0; hour < 5 * 24; hour++)
        {
            if (hour % 4 == 0) crowd.ReportFalseOutages();
            world.RunFor(Hour);
            CheckSubnetLimit(world, figures);
        }
        crowd.Vanish();
        figures["fewest honest copies when they vanish"] = world.GetMinCopies();
        if (world.GetMinCopies() < MinHonestCopies)
            throw new ScenarioFailedException(
                $"without the hostile nodes some slices have fewer than {MinHonestCopies} copies: " +
                $"{world.DescribeCopies()}");
        figures["h to target copies again"] = WaitForCopies(world, Copies, 12 * Day) / Hour;
        AssertNothingReleased(world);
    }

    private static void SetUpHonestNetwork(SimWorld world, int honest, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 100L << 30);
        StartFirst(world, honest, Second);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(honest), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        world.RunFor(Day + Hour);
    }

    private static void CheckSubnetLimit(SimWorld world, SortedDictionary<string, long> figures)
    {
        foreach (var node in world.Live)
        {
            var crowd = node.Core.View!.Nodes.Values
                .SelectMany(n => n.Subnets).GroupBy(s => s).Max(g => g.Count());
            figures["most nodes of one /24 in a view"] =
                Math.Max(figures.GetValueOrDefault("most nodes of one /24 in a view"), crowd);
            if (crowd > MaxNodesPerSubnet)
                throw new ScenarioFailedException($"n{node.Number} counts {crowd} nodes in one /24");
        }
    }
}
