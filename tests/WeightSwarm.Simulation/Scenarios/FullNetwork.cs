using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Two models fill every donation, and a third is added. It must get its share, and the network must then settle.
/// </summary>
internal sealed class FullNetwork(string name, bool makesRoom, bool pins) : RealScenario
{
    private const int Donors = 8;
    private const long SliceBytes = 128 * MiB;

    public override string Name => name;
    public override string Description =>
        "eight donors are full of two models with 5 copies, and a third is added; "
        + (!makesRoom ? "the rule to make room is off" : pins ? "the first model is pinned" : "they make room");
    public override int DefaultNodes => Donors + 1;
    protected override ReplicationPolicy Policy => base.Policy with { RebalancesWhenFull = makesRoom };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var (first, second) = FillDonations(world);
        if (pins)
            foreach (var node in world.Nodes.Where(node => node.Disk.Has(first.ModelId, 0)))
                node.Handle(new CoreInput.PinsChanged([first.ModelId]), EventKind.Verified);
        var added = world.AddModel(0, 3, Slices, SliceBytes);
        // Eleven copies fit. Without pins, timing decides which of the three models is left with three.
        (int, int, int)[] expected = !makesRoom ? [(5, 5, 1)] : pins ? [(5, 3, 3)] : [(4, 4, 3), (4, 3, 4), (3, 4, 4)];
        (int, int, int) Count() => (CountCopies(world, first), CountCopies(world, second), CountCopies(world, added));
        figures["s to share the space"] = world.RunUntil(
            $"copies {expected[0]}", 3 * Day, Minute, () => expected.Contains(Count()), () => $"copies {Count()}")
            / Second;
        var settled = Count();
        AssertNoFetchActivity(world, 3 * Day);
        figures["slices given up"] = world.Releases.Released.Proven;
        if (Count() != settled || world.Releases.Released != ((settled.Item3 - 1) * Slices, 0))
            throw new ScenarioFailedException($"copies {Count()} after {world.Releases.Released} releases");
    }

    // One model at a time, on four donors that have room for exactly one copy each.
    private static (CatalogueEntry First, CatalogueEntry Second) FillDonations(SimWorld world)
    {
        SetQuota(world, 0);
        StartAll(world);
        world.RunFor(10 * Minute);
        var entries = new List<CatalogueEntry>();
        foreach (var donors in world.Nodes.Skip(1).Take(Donors).Chunk(Copies - 1))
        {
            foreach (var donor in donors)
            {
                donor.Disk.QuotaBytes = Slices * SliceBytes;
                donor.Transfers.ReportCapacity();
            }
            entries.Add(world.AddModel(0, entries.Count + 1, Slices, SliceBytes));
            WaitForCopies(world, Copies, Day);
        }
        world.RunFor(Hour);
        return (entries[0], entries[1]);
    }

    private static int CountCopies(SimWorld world, CatalogueEntry entry) =>
        Enumerable.Range(0, entry.Slices).Min(slice => world.Oracle.CountCopies(entry.ModelId, slice));
}
