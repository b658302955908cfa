using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// During downloads, some volumes fill up and some owners cut their donations by more than half. Nodes with full disks
/// stop fetching and keep their data. Excess slices are released through intent, wait and proofs of possession, without
/// any slice falling below its replica target.
/// </summary>
internal sealed class Shrinking : RealScenario
{
    public override string Name => "shrink";
    public override string Description =>
        "during downloads, 2 volumes are full for a day and 4 owners cut their donations";
    public override int DefaultNodes => 20;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        for (var model = 0; model < 4; model++) world.AddModel(world.PickLiveNode(), Models + model, Slices, 128 * MiB);
        world.RunUntil("downloads are under way", Hour, 10 * Second, () => world.Live.Any(n => n.Transfers.Count > 0));
        var hit = world.Random.Pick(world.Nodes.Length, 6).ConvertAll(n => world.Nodes[n]);
        var (full, owners) = (hit[..2], hit[2..]);
        foreach (var node in full) FillUp(world, node);
        foreach (var node in owners) Shrink(node);
        var before = full.ToDictionary(n => n, n => n.Disk.Intact.Keys.ToList());
        figures["min until the owners have their room"] = world.RunUntil("the excess is released", 10 * Day,
            world.Timings.PlanMs, () => DemandExcess(owners), () => string.Join(
                "\n  ", owners.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}")))) / Minute;
        figures["slices given up"] = world.Releases.Released.Proven;
        foreach (var (node, slices) in before)
            if (!slices.TrueForAll(k => node.Disk.Has(k.Model, k.Slice)))
                throw new ScenarioFailedException($"n{node.Number} released a slice while its disk was full");
        if (world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException("slices were released without proofs of possession");
        PowerCuts.AssertNothingLost(world);
        world.RunFor(Day);
        AssertConverges(world, figures, 10 * Minute);
    }

    private static void FillUp(SimWorld world, SimNode node)
    {
        node.Disk.IsFull = true;
        node.Transfers.FailAll();
        node.Transfers.ReportCapacity();
        world.In(Day, () =>
        {
            node.Disk.IsFull = false;
            node.Transfers.ReportCapacity();
        });
    }

    /// <summary>Cuts the quota. Stored and incoming data may stay until it can be released.</summary>
    private static void Shrink(SimNode node)
    {
        node.Disk.MaxBytes = node.Disk.UsedBytes + node.Transfers.ReservedBytes;
        node.Disk.QuotaBytes = node.Disk.UsedBytes * 2 / 5;
        node.Transfers.ReportCapacity();
    }

    /// <summary>
    /// Demands release of the excess, as the daemon does periodically. Returns whether all are within quota.
    /// </summary>
    private static bool DemandExcess(List<SimNode> owners)
    {
        foreach (var node in owners)
            node.DemandRelease(
                ReleaseReason.Shrink, node.Disk.UsedBytes - node.Disk.Trash.Bytes - node.Disk.QuotaBytes);
        return owners.TrueForAll(n => n.Disk.UsedBytes <= n.Disk.QuotaBytes);
    }
}
