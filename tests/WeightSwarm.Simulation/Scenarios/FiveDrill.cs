using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Five nodes on one machine. One holder dies permanently and the others replace its replicas.</summary>
internal sealed class FiveDrill : Scenario
{
    public override string Name => "five-drill";
    public override string Description =>
        "five nodes, drill timings, 3 copies of 16 slices; one holder dies permanently";
    public override int DefaultNodes => 5;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        world.AddModel(0, 1, 16, 64 * MiB);
        figures["ms to target copies"] = WaitForCopies(world, 3, 2 * Minute);
        figures["ms to equal views"] = WaitForEqualViews(world, 30 * Second);
        AssertNoFetchActivity(world, 30 * Second);

        var victim = world.Nodes.Skip(1).MaxBy(n => n.Disk.Intact.Count)!.Number;
        world.Stop(victim, hostToo: true);
        var witness = world.Live.First();
        figures["ms to see the loss"] = world.RunUntil("health drops", Minute, world.TickMs,
            () => witness.GetWorstHealth() is { Counted: < 3 });
        figures["ms to repair"] = WaitForCopies(world, 3, 3 * Minute);
        world.RunUntil("health is safe again", 10 * Second, world.TickMs,
            () => world.Live.All(n => n.GetWorstHealth() is { Risk: ModelLossRisk.Safe }));
        WaitForEqualViews(world, Minute);
        AssertNoFetchActivity(world, Minute);
        if (world.CountSurplusCopies() > 0) throw new ScenarioFailedException($"surplus: {world.DescribeCopies()}");
    }
}
