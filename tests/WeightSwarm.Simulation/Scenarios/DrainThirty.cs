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
    public override string Description =>
        "30 % drain together, including all holders of a slice; one does not wait for proofs";
    public override int DefaultNodes => 20;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 24, 64 * MiB);
        WaitForCopies(world, 3, 2 * Minute);
        // Stop the node that added the model, so that all replicas are in donations.
        world.Stop(0, hostToo: true);
        WaitForCopies(world, 3, 3 * Minute);
        world.RunFor(20 * Second);
        var leaving = PickLeavingNodes(world, entry);
        foreach (var node in leaving) node.UpdateDescription(draining: true);
        var forced = leaving[0];
        foreach (var node in leaving)
            node.DemandRelease(ReleaseReason.Drain, long.MaxValue, node == forced ? node.Now.UnixMs : null);
        figures["ms to empty donations"] = world.RunUntil("the drained nodes hold nothing", 10 * Minute, Second,
            () => leaving.All(n => n.Disk.Intact.Count == 0),
            () => string.Join("\n  ", leaving.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}"))));
        (figures["slices given up with receipts"], figures["without"]) = world.Releases.Released;
        if (world.Releases.Released.Unproven > 24)
            throw new ScenarioFailedException("more than one node released slices without proofs");
        foreach (var node in leaving) world.Stop(node.Number, hostToo: true);
        WaitForCopies(world, 3, 3 * Minute);
        WaitForEqualViews(world, Minute);
    }

    /// <summary>Picks the nodes to drain: the holders of one slice first, then others.</summary>
    private static List<SimNode> PickLeavingNodes(SimWorld world, CatalogueEntry entry)
    {
        var slice = (int)world.Random.NextBelow(entry.Slices);
        var holders = world.Oracle.GetHolders(entry.ModelId, slice).Where(n => world.Nodes[n].Up).ToList();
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
