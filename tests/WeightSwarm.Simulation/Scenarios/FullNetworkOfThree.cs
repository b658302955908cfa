using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Two donors are full of two models with three copies each, and three more are added. Both donors make room at the
/// same time. There is space to rescue two of the new models, and no model may lose its second copy for the third.
/// </summary>
internal sealed class FullNetworkOfThree : RealScenario
{
    private const long SliceBytes = 128 * MiB;

    public override string Name => "full-three";
    public override string Description => "two full donors make room for models with one copy, down to two copies";
    public override int DefaultNodes => 3;
    protected override ReplicationPolicy Policy =>
        base.Policy with { RebalancesWhenFull = true, RescuesSingleCopies = true };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 0);
        foreach (var donor in world.Nodes.Skip(1).Take(2)) donor.Disk.QuotaBytes = 2 * Slices * SliceBytes;
        StartAll(world);
        world.RunFor(10 * Minute);
        CatalogueEntry[] old = [world.AddModel(0, 1, Slices, SliceBytes), world.AddModel(0, 2, Slices, SliceBytes)];
        WaitForCopies(world, 3, Day);
        for (var model = 3; model <= 5; model++) world.AddModel(0, model, Slices, SliceBytes);

        int CountSlices(IEnumerable<CatalogueEntry> entries, int copies) => entries.Sum(entry =>
            Enumerable.Range(0, Slices).Count(slice => world.Oracle.CountCopies(entry.ModelId, slice) == copies));
        figures["s to share the space"] = world.RunUntil(
            "two copies of four models", 3 * Day, Minute, () => CountSlices(world.Entries, 2) == 4 * Slices,
            world.DescribeCopies) / Second;
        AssertNoFetchActivity(world, 3 * Day);
        figures["slices given up"] = world.Releases.Released.Proven;
        if (CountSlices(old, 2) != 2 * Slices || world.Releases.Released != (2 * Slices, 0))
            throw new ScenarioFailedException($"{world.DescribeCopies()} after {world.Releases.Released} releases");
    }
}
