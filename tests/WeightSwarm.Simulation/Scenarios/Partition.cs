using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>The network splits into two halves for longer than the leases last, then heals.</summary>
internal sealed class Partition : Scenario
{
    public override string Name => "partition";
    public override string Description =>
        "two halves for 60 s, twice the lease, then healed; views equal, surplus bounded";
    public override int DefaultNodes => 20;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 16, 64 * MiB);
        figures["ms to target copies"] = WaitForCopies(world, 3, 2 * Minute);
        world.RunFor(10 * Second);
        var half = world.Random.Pick(world.Nodes.Length, world.Nodes.Length / 2);
        world.Net.Partition(node => half.Contains(node) ? 1 : 0);
        world.Log.Trace(world.NowMs, -1, "the network is partitioned");
        world.RunFor(Minute);
        world.Net.Partition(_ => 0);
        world.Log.Trace(world.NowMs, -1, "the partition is healed");
        figures["ms to equal views"] = WaitForEqualViews(world, Minute);
        WaitForCopies(world, 3, Minute);
        figures["ms until all see all"] = world.RunUntil("all nodes see each other", Minute, world.TickMs,
            () => world.Live.All(n => world.Live.All(o => !n.ConsidersAbsent(o.Id) && n.Core.Nodes.ContainsKey(o.Id))));
        world.RunFor(10 * Second);
        AssertNoFetchActivity(world, Minute);
        // Each half creates only the replicas it lacks, so the total never exceeds twice the target.
        var surplus = world.CountSurplusCopies();
        if (surplus > 3 * entry.Slices)
            throw new ScenarioFailedException($"surplus of {surplus}: {world.DescribeCopies()}");
    }
}
