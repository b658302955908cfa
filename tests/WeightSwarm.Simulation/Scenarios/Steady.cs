using System.Globalization;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Normal operation: models are added on the first day, and each day a few nodes are switched off for some hours or
/// restart their daemon. Measures the simulator's speed and the cost of a quiet network.
/// </summary>
internal sealed class Steady(string name, int nodes, int days, int models) : Scenario
{
    private const int Slices = 4;

    public override string Name => name;
    public override string Description => string.Create(CultureInfo.InvariantCulture,
        $"{days} days of normal operation, real timings, {models} models: leases, nights off, restarts");
    public override int DefaultNodes => nodes;
    protected override ReplicationPolicy Policy => new(5, TimingProfile.Real, FailureDomainRule.Node, 128 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        FetchStepMs = 10 * Second,
        FetchTimeoutMs = 5 * Minute,
        DownBytesPerSecond = 25_000_000,
        UpBytesPerSecond = 10_000_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 400L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < models; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, 5, Day / 2) / Second;
        while (world.NowMs < days * Day - Hour) RunDay(world, Math.Min(Day, days * Day - Hour - world.NowMs));
        foreach (var node in world.Nodes.Where(n => !n.Up)) world.Start(node.Number, 0);
        world.RunFor(30 * Minute);
        figures["ms to equal views"] = WaitForEqualViews(world, 30 * Minute);
        WaitForCopies(world, 5, 10 * Minute);
        foreach (var node in world.Live)
            foreach (var other in world.Live)
                if (node.ConsidersAbsent(other.Id))
                    throw new ScenarioFailedException($"n{node.Number} considers running node n{other.Number} absent");
    }

    /// <summary>Switches off about 3% of the nodes for one to ten hours, and restarts about 1%.</summary>
    private static void RunDay(SimWorld world, long dayMs)
    {
        foreach (var node in world.Random.Pick(world.Nodes.Length, 1 + world.Nodes.Length * 3 / 100))
        {
            var at = world.Random.NextBelow(dayMs / 2);
            world.In(at, () => world.Stop(node, hostToo: true));
            world.In(at + Hour + world.Random.NextBelow(9 * Hour), () => world.Start(node, world.PickLiveNode()));
        }
        foreach (var node in world.Random.Pick(world.Nodes.Length, 1 + world.Nodes.Length / 100))
            world.In(dayMs / 2 + world.Random.NextBelow(dayMs / 3), () => Restart(world, node));
        world.RunFor(dayMs);
    }

    private static void Restart(SimWorld world, int node)
    {
        if (!world.Nodes[node].Up) return;
        world.Stop(node, hostToo: false);
        world.In(10 * Second, () =>
        {
            if (!world.Nodes[node].Up) world.Start(node, world.PickLiveNode());
        });
    }
}
