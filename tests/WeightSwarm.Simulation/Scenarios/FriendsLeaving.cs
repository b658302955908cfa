using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A group with fewer homes than its target has every model on every full disk. Several owners then take space back at
/// the same time. The founder keeps the models in place.
/// </summary>
/// <param name="name">The scenario's name.</param>
/// <param name="keptPercent">The share of the donation that each friend keeps.</param>
/// <param name="fewest">The whole copies that every model must have at the end.</param>
internal sealed class FriendsLeaving(string name, int[] keptPercent, int fewest) : RealScenario
{
    private const long SliceBytes = 128 * MiB, CatalogueBytes = Models * Slices * SliceBytes;

    public override string Name => name;

    public override string Description =>
        $"friends cut their donations to {string.Join(", ", keptPercent)} % at once"
        + (HasSleeper ? ", while one with space sleeps" : "");

    public override int DefaultNodes => keptPercent.Length + (HasSleeper ? 2 : 1);

    /// <summary>Whether a further friend donates ample space, and then goes to sleep at once.</summary>
    public bool HasSleeper { get; init; }

    /// <summary>Whether too few copies would remain, so that the owners must be kept waiting.</summary>
    public bool IsBlocked { get; init; }

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var owners = world.Nodes.Skip(1).Take(keptPercent.Length).ToList();
        SetQuota(world, 0);
        foreach (var owner in owners) owner.Disk.QuotaBytes = CatalogueBytes;
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++) world.AddModel(0, model, Slices, SliceBytes);
        WaitForCopies(world, owners.Count + 1, Day);
        world.RunFor(Hour);
        if (HasSleeper) DonateAndSleep(world, world.Nodes[^1]);

        foreach (var (owner, percent) in owners.Zip(keptPercent))
        {
            (owner.Disk.MaxBytes, owner.Disk.QuotaBytes) = (CatalogueBytes, CatalogueBytes * percent / 100);
            owner.Transfers.ReportCapacity();
        }
        var endMs = world.NowMs + 4 * Hour;
        figures["min to wait"] = world.RunUntil(
            "the owners have their space", IsBlocked || HasSleeper ? Day : 2 * Hour, Minute,
            () => DemandExcess(owners) || (IsBlocked && world.NowMs > endMs),
            () => string.Join("\n  ", owners.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}"))))
            / Minute;
        figures["slices given up"] = world.Releases.Released.Proven;
        if (world.GetMinCopies() < fewest || world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException($"fewer than {fewest} proved copies are left: {world.DescribeCopies()}");
    }

    private static void DonateAndSleep(SimWorld world, SimNode laptop)
    {
        laptop.Disk.QuotaBytes = 4 * CatalogueBytes;
        laptop.Transfers.ReportCapacity();
        world.RunFor(2 * Minute);
        laptop.Sleep(10 * Hour, countsSleep: true);
        world.RunFor(Hour);
    }

    private static bool DemandExcess(List<SimNode> owners)
    {
        foreach (var node in owners)
            node.DemandRelease(
                ReleaseReason.Shrink, node.Disk.UsedBytes - node.Disk.Trash.Bytes - node.Disk.QuotaBytes);
        return owners.TrueForAll(node => node.Disk.UsedBytes <= node.Disk.QuotaBytes);
    }
}
