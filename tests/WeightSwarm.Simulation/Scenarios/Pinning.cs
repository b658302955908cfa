using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Every node pins a model, far beyond its target. Nothing is trimmed until they unpin it.</summary>
internal sealed class Pinning : Scenario
{
    public override string Name => "pin";
    public override string Description =>
        "eight nodes, drill timings, target of 2 copies; all pin, then all but one unpin";
    public override int DefaultNodes => 8;
    protected override ReplicationPolicy Policy => new(2, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 6, 64 * MiB);
        WaitForCopies(world, 2, 3 * Minute);
        foreach (var node in world.Nodes) node.Handle(new CoreInput.PinsChanged([entry.ModelId]), EventKind.Verified);
        figures["ms to a copy on every node"] = WaitForCopies(world, world.Nodes.Length, 3 * Minute);
        AssertNoFetchActivity(world, 2 * Minute);
        if (world.Releases.Released is not (0, 0)) throw new ScenarioFailedException("a pinned slice was released");

        var keeper = world.Nodes[^1];
        foreach (var node in world.Nodes[..^1]) node.Handle(new CoreInput.PinsChanged([]), EventKind.Verified);
        // The node that still pins may be one that would otherwise have trimmed.
        var most = Policy.Copies + ReleaseProcedure.TrimMargin + 2;
        world.RunUntil("the surplus is trimmed", 20 * Minute, Second,
            () => world.CountCopies() <= most * entry.Slices, world.DescribeCopies);
        world.RunFor(2 * Minute);
        if (!Enumerable.Range(0, entry.Slices).All(slice => keeper.Disk.Has(entry.ModelId, slice)))
            throw new ScenarioFailedException("the node that pins the model has lost a slice");
    }
}
