using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Flips one bit in many replicas, leaving at least one intact replica of each slice. The damage stays unnoticed until
/// an audit or the scrub (within 35 days) finds it. All of it must be found and repaired without data loss. In
/// production, piece hashes stop corrupt data from spreading; here a corrupt replica serves nothing.
/// </summary>
internal sealed class BitRot(string name, int flips, int days) : RealScenario
{
    private const int ManySlices = 16;

    private long ScrubPeriodMs => days * Day;

    public override string Name => name;
    public override string Description => string.Create(CultureInfo.InvariantCulture,
        $"{flips} copies rot, sparing at least one per slice; all are found within {days} days and repaired");
    public override int DefaultNodes => 12;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, ManySlices, 4 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, 2 * Day) / Second;
        world.RunFor(Day + Hour);
        var found = CorruptReplicas(world, figures);
        var untilMs = world.NowMs + ScrubPeriodMs;
        while (world.NowMs < untilMs)
        {
            world.RunFor(6 * Hour);
            PowerCuts.AssertNothingLost(world);
        }
        world.RunFor(Hour);
        if (world.Nodes.Any(n => n.Faults.Undetected.Count > 0))
            throw new ScenarioFailedException("corruption was not detected");
        figures["copies that are whole again"] = found.Count(f => f.Node.Disk.Has(f.Model, f.Slice));
        AssertConverges(world, figures, 5 * Minute);
        if (world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException("slices were released without proofs of possession");
    }

    private List<(SimNode Node, Hash256 Model, int Slice)> CorruptReplicas(
        SimWorld world, SortedDictionary<string, long> figures)
    {
        var all = world.Entries.SelectMany(e => Enumerable.Range(0, e.Slices).Select(s => (e.ModelId, Slice: s)))
            .ToList();
        List<(SimNode, Hash256, int)> corrupted = [];
        for (var flip = 0; flip < flips; flip++)
        {
            var (model, slice) = all[(int)world.Random.NextBelow(all.Count)];
            var holders = world.Oracle.GetHolders(model, slice).ToList();
            if (holders.Count < 2) continue;
            var node = world.Nodes[holders[(int)world.Random.NextBelow(holders.Count)]];
            corrupted.Add((node, model, slice));
            node.Disk.Intact.Remove((model, slice), out var bytes);
            node.Faults.Corrupt(model, slice);
            world.In(world.Random.NextBelow(ScrubPeriodMs), () => OnCorruptionFound(node, model, slice, bytes));
        }
        figures["copies rotten"] = corrupted.Count;
        return corrupted;
    }

    /// <summary>
    /// Simulates the scrub finding the damage: withdraws the slice and refetches one piece. An owner's file is left
    /// alone.
    /// </summary>
    private static void OnCorruptionFound(SimNode node, Hash256 model, int slice, long bytes)
    {
        // Released in the meantime.
        if (!node.Faults.IsCorrupt(model, slice)) return;
        node.Faults.MarkDetected(model, slice);
        node.Handle(new CoreInput.SliceLost(model, slice), EventKind.Fault);
        if (bytes == 0) return;
        node.Disk.PartialBytes[(model, slice)] = bytes - MiB;
        node.Transfers.Repair(model, slice);
    }
}
