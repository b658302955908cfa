using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// 30% of the nodes drain simultaneously, including all holders of one slice. One has an immediate deadline and keeps
/// serving from its trash. The others leave only when replicas elsewhere are proven. Nothing may be lost.
/// </summary>
internal sealed class DrainThirty : Scenario
{
    public override string Name => "drain-30";
    public override string Story =>
        "30 % drain together, including all holders of a slice; one does not wait for proofs";
    public override int DefaultNodes => 20;
    protected override Policy Policy => new(3, Timings.Drill, DomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 24, 64 * MiB);
        CopiesReach(world, 3, 2 * Minute);
        // Stop the node that added the model, so that all replicas are in donations.
        world.Stop(0, hostToo: true);
        CopiesReach(world, 3, 3 * Minute);
        world.RunFor(20 * Second);
        var leaving = Leaving(world, entry);
        foreach (var node in leaving) node.Describe(draining: true);
        var hurried = leaving[0];
        foreach (var node in leaving)
            node.Demand(ReleaseReason.Drain, long.MaxValue, node == hurried ? node.Now.UnixMs : null);
        figures["ms to empty donations"] = world.RunUntil("the drained nodes hold nothing", 10 * Minute, Second,
            () => leaving.All(n => n.Disk.Intact.Count == 0),
            () => string.Join("\n  ", leaving.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}"))));
        (figures["slices given up with receipts"], figures["without"]) = world.Releases.Given;
        if (world.Releases.Given.Unproven > 24)
            throw new ScenarioFailedException("more than one node released slices without proofs");
        foreach (var node in leaving) world.Stop(node.Number, hostToo: true);
        CopiesReach(world, 3, 3 * Minute);
        ViewsBecomeEqual(world, Minute);
    }

    /// <summary>Picks the nodes to drain: the holders of one slice first, then others.</summary>
    private static List<SimNode> Leaving(SimWorld world, Entry entry)
    {
        var slice = (int)world.Random.NextBelow(entry.Slices);
        var holders = world.Oracle.Holders(entry.ModelId, slice).Where(n => world.Nodes[n].Up).ToList();
        var others = world.Live.Select(n => n.Number).Except(holders).ToList();
        while (holders.Count < world.Nodes.Length * 3 / 10)
        {
            var at = (int)world.Random.NextBelow(others.Count);
            holders.Add(others[at]);
            others.RemoveAt(at);
        }
        return holders.ConvertAll(n => world.Nodes[n]);
    }
}
