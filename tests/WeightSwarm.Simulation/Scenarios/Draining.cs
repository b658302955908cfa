using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>A third of the nodes drain simultaneously. Each leaves only after others prove their replicas.</summary>
internal sealed class Draining : Scenario
{
    public override string Name => "drain";
    public override string Description =>
        "nine nodes, drill timings, 3 copies of 12 slices; three drain together and end up empty";
    public override int DefaultNodes => 9;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        world.AddModel(0, 1, 12, 64 * MiB);
        WaitForCopies(world, 3, 2 * Minute);
        var leaving = world.Nodes.Skip(1).OrderByDescending(n => n.Disk.Intact.Count).Take(3).ToList();
        foreach (var node in leaving) Drain(node);
        figures["ms to empty donations"] = world.RunUntil("the drained nodes hold nothing", 10 * Minute, Second,
            () => leaving.All(n => n.Disk.Intact.Count == 0),
            () => string.Join("\n  ", leaving.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}"))));
        figures["slices given up"] = world.Releases.Released.Proven;
        if (world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException("slices were released without proofs of possession");
        WaitForCopies(world, 3, Minute);
    }

    /// <summary>Sends the core the same inputs as the daemon's drain command.</summary>
    private static void Drain(SimNode node)
    {
        node.UpdateDescription(draining: true);
        var held = node.Disk.Intact.Keys.GroupBy(k => k.Model)
            .ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Create(g.Select(k => k.Slice)));
        node.Handle(new CoreInput.FreeUpSpaceRequestsChanged(
            [new FreeUpSpaceRequest("donation", ReleaseReason.Drain, long.MaxValue, null, held)]),
            EventKind.Start);
    }
}
