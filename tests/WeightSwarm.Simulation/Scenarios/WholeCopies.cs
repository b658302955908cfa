using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Donors that each have room for a whole model end with whole copies, also after one of them fails.</summary>
internal sealed class WholeCopies : RealScenario
{
    private const int Parts = 96;
    private const long PartBytes = 128 * MiB;

    public override string Name => "whole-copies";
    public override string Description =>
        "a model of 96 slices is added in place; eight donors each have room for it; then a holder fails";
    public override int DefaultNodes => 9;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 2 * Parts * PartBytes, except: 0);
        StartAll(world);
        world.RunFor(10 * Minute);
        var entry = world.AddModel(0, 1, Parts, PartBytes);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        figures["s more to whole copies"] = WaitForWholeCopies(world, entry, Copies, Day / 2) / Second;
        AssertTraffic(world, Copies - 1, figures);
        world.Stop(world.Live.First(n => n.Number > 0 && CountHeld(n, entry) == Parts).Number, hostToo: true);
        figures["s to whole copies again"] = WaitForWholeCopies(world, entry, Copies, 4 * Day) / Second;
        AssertTraffic(world, Copies, figures);
        AssertNothingReleased(world);
    }

    private static void AssertTraffic(SimWorld world, int copies, SortedDictionary<string, long> figures)
    {
        var percent = figures["bytes sent, % of the copies"] =
            100 * world.Metrics.TransferredBytes / (copies * Parts * PartBytes);
        if (percent > 110) throw new ScenarioFailedException($"{copies} copies cost {percent} % of their size");
    }

    public static int CountHeld(SimNode node, CatalogueEntry entry) =>
        Enumerable.Range(0, entry.Slices).Count(slice => node.Disk.Has(entry.ModelId, slice));

    public static long WaitForWholeCopies(SimWorld world, CatalogueEntry entry, int copies, long withinMs) =>
        world.RunUntil(
        $"{copies} whole copies", withinMs, world.Timings.PlanMs,
        () => world.Live.Count(node => CountHeld(node, entry) == entry.Slices) >= copies,
        () => "slices by node: " + string.Join(' ', world.Live.Select(node => CountHeld(node, entry))));
}
