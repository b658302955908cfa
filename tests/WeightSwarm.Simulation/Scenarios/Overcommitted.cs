using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Models of many sizes are added to donations of many sizes until there is space for only 3.5 copies of each. Making
/// room takes many rounds on many nodes at once. It must end, and must not free space that it does not use.
/// </summary>
internal sealed class Overcommitted : RealScenario
{
    private const long SliceBytes = 128 * MiB;

    public override string Name => "overcommitted";
    public override string Description => "models of 1 to 40 slices outgrow the donations; nodes make room and settle";
    public override int DefaultNodes => 12;
    protected override ReplicationPolicy Policy => base.Policy with { RebalancesWhenFull = true };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 0);
        foreach (var node in world.Nodes.Skip(1)) node.Disk.QuotaBytes = (20 + world.Random.NextBelow(60)) * SliceBytes;
        StartAll(world);
        world.RunFor(10 * Minute);
        // The first node holds one copy in place.
        var left = (int)(world.Nodes.Sum(node => node.Disk.QuotaBytes) / SliceBytes / 2.5);
        for (var model = 1; left > 0; model++)
        {
            var slices = Math.Min(left, 1 + (int)world.Random.NextBelow(40));
            world.AddModel(0, model, slices, SliceBytes);
            left -= slices;
            world.RunFor(4 * Hour);
        }
        world.RunFor(2 * Day);
        var released = world.Releases.Released;
        AssertNoFetchActivity(world, 3 * Day);
        figures["slices given up"] = released.Proven;
        figures["fewest copies"] = world.GetMinCopies();
        figures["slices of free space"] = world.Nodes.Sum(node => node.Transfers.FreeBytes) / SliceBytes;
        figures["whole copies"] = world.Entries.Sum(entry => world.Nodes.Count(node => HoldsAll(node, entry)));
        figures["models"] = world.Entries.Count;
        if (world.Releases.Released != released || figures["slices of free space"] > 0 || world.GetMinCopies() < 3)
            throw new ScenarioFailedException(
                $"{world.DescribeCopies()}, {figures["slices of free space"]} slices free, {released} then " +
                $"{world.Releases.Released} released");
    }

    private static bool HoldsAll(SimNode node, CatalogueEntry entry) =>
        Enumerable.Range(0, entry.Slices).All(slice => node.Disk.Has(entry.ModelId, slice));
}
