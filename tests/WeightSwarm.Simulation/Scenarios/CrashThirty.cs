using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>30% of the nodes lose power simultaneously and never return.</summary>
internal sealed class CrashThirty : Scenario
{
    public override string Name => "crash-30";
    public override string Description => "30 % of the nodes die simultaneously; real timings, target of 5 copies";
    public override int DefaultNodes => 50;
    protected override ReplicationPolicy Policy => new(5, TimingProfile.Real, FailureDomainRule.Node, 1024 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        FetchStepMs = 10 * Second,
        FetchTimeoutMs = 5 * Minute,
        DownBytesPerSecond = 10_000_000,
        UpBytesPerSecond = 2_500_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 200L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < 3; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, 8, 1024 * MiB);
        figures["s to target copies"] = WaitForCopies(world, 5, 2 * Day) / Second;
        WaitForEqualViews(world, 10 * Minute);
        world.RunFor(Hour);

        var victims = PickThirtyPercent(world);
        foreach (var victim in victims) world.Stop(victim, hostToo: true);
        var crashedMs = world.NowMs;
        figures["fewest copies after the crash"] = world.GetMinCopies();
        figures["s until all see all"] = world.RunUntil("every node detects the dead nodes", Hour, 10 * Second, () =>
            world.Live.All(n => victims.All(v => n.ConsidersAbsent(world.Nodes[v].Id))),
            () => DescribeAbsences(world, victims)) / Second;
        AssertNoFalseAbsence(world);
        WaitForRepair(world, figures, crashedMs);
        AssertNoFalseAbsence(world);
        WaitForEqualViews(world, 10 * Minute);
    }

    private static void WaitForRepair(SimWorld world, SortedDictionary<string, long> figures, long crashedMs)
    {
        foreach (var copies in new[] { 2, 3, 5 })
        {
            WaitForCopies(world, copies, 12 * Day);
            figures[$"h to {copies} copies"] = (world.NowMs - crashedMs) / Hour;
            figures[$"breakers open at {copies} copies"] = world.Live.Count(n => n.Core.CircuitBreakerOpen);
        }
    }

    private static void AssertNoFalseAbsence(SimWorld world)
    {
        foreach (var node in world.Live)
            foreach (var other in world.Live)
                if (node.ConsidersAbsent(other.Id))
                    throw new ScenarioFailedException(
                        $"n{node.Number} considers running node n{other.Number} absent");
    }

    private static string DescribeAbsences(SimWorld world, List<int> victims) => string.Join(", ", victims
        .Select(v =>
            $"n{v} absent for {world.Live.Count(n => n.ConsidersAbsent(world.Nodes[v].Id))} of {world.Live.Count()}"));
}
