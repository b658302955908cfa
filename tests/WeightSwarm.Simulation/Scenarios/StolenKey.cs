using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// An attacker with a curator's key adds models far beyond its budget, and delists or lowers the replica target of its
/// own and others' models. A node dies at the same time. Then the key is revoked.
/// </summary>
internal sealed class StolenKey : Scenario
{
    private const int Slices = 6, Junk = 40;
    private const long SliceBytes = 64 * MiB, Budget = 2048 * MiB;

    public override string Name => "stolen-key";
    public override string Description =>
        "nine nodes, drill timings, 3 copies; a curator's key is stolen, then revoked";
    public override int DefaultNodes => 9;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, SliceBytes);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var stolen = new SimKey(world.Seed, -2);
        SetQuota(world, 1536 * MiB);
        StartAll(world);
        world.PublishCharter(0, new Curator([.. stolen.PublicKey], 0, "", Budget));
        world.RunFor(5 * Second);
        var founderModel = world.AddModel(0, 1, 2 * Slices, SliceBytes);
        var curatorModel = world.AddModel(0, stolen, 2, Slices, SliceBytes);
        WaitForCopies(world, 3, 3 * Minute);
        world.RunFor(Policy.Timings.CuratorSettleMs);

        var junk = AbuseKey(world, stolen, founderModel, curatorModel);
        var victim = world.Nodes.Skip(2).MaxBy(n => n.Disk.Intact.Count)!;
        world.Stop(victim.Number, hostToo: true);
        world.RunFor(15 * Second);
        figures["junk models cared for"] = world.Nodes[0].Core.View!.Models.Count(m => junk.Contains(m.Entry.ModelId));
        if (figures["junk models cared for"] * Slices * SliceBytes > Budget)
            throw new ScenarioFailedException("the attacker's models are preserved beyond the budget");

        // Equivalent to `network curator remove KEY --since THEFT`.
        world.PublishEntry(0, world.Founder, curatorModel);
        world.PublishCharter(0);
        figures["ms to be rid of the junk"] = world.RunUntil("no junk in any view", Minute, world.TickMs,
            () => world.Live.All(n => n.Core.View!.Models.All(m => !junk.Contains(m.Entry.ModelId))));
        figures["ms to 3 copies after that"] = world.RunUntil("3 copies of the legitimate models", 5 * Minute, Second,
            () => GetMinCopies(world, founderModel) >= 3 && GetMinCopies(world, curatorModel) >= 3,
            world.DescribeCopies);
        world.RunFor(3 * Minute);
        if (world.Releases.Released != (0, 0))
            throw new ScenarioFailedException(
                $"slices were released because of the attacker: {world.Releases.Released}");
    }

    private static SortedSet<Core.Common.Values.Hash256> AbuseKey(
        SimWorld world, SimKey key, CatalogueEntry founderModel, CatalogueEntry curatorModel)
    {
        world.PublishEntry(1, key, founderModel with { Copies = 1 });
        world.PublishEntry(1, key, founderModel with { Active = false });
        world.PublishEntry(1, key, curatorModel with { Copies = 1 });
        SortedSet<Core.Common.Values.Hash256> junk = [];
        for (var number = 0; number < Junk; number++)
            junk.Add(world.AddModel(1, key, 100 + number, Slices, SliceBytes, copies: 64).ModelId);
        world.PublishEntry(1, key, curatorModel with { Active = false });
        return junk;
    }

    private static int GetMinCopies(SimWorld world, CatalogueEntry entry) =>
        Enumerable.Range(0, entry.Slices).Min(slice => world.Oracle.CountCopies(entry.ModelId, slice));
}
