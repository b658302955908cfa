using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A virtual machine is cloned, so two nodes share one key. Both must detect this, fetch nothing while the other runs,
/// and not keep overriding each other's records. When one stops, the other recovers.
/// </summary>
internal sealed class ClonedNode : RealScenario
{
    /// <summary>Record limit for two nodes that publish one holding per model and a renewal every 15 minutes.</summary>
    private const int MaxRecords = 250;

    public override string Name => "clone";
    public override string Description => "two nodes share one key: both detect it and fetch nothing until one stops";
    public override int DefaultNodes => 12;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var clone = world.Nodes[^1];
        SetQuota(world, 100L << 30);
        StartAllBut(world, clone.Number);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(clone.Number), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        world.RunFor(Day + Hour);

        var original = world.Nodes[1 + (int)world.Random.NextBelow(clone.Number - 1)];
        clone.CloneFrom(original);
        world.Start(clone.Number, 0);
        figures["s until both know"] = world.RunUntil("both nodes detect the clone", 10 * Minute, Second,
            () => original.Core.CloneReason is not null && clone.Core.CloneReason is not null,
            () => $"original: {original.Core.CloneReason}; clone: {clone.Core.CloneReason}") / Second;
        AssertNeitherFetches(world, original, clone, figures);

        world.Stop(clone.Number, hostToo: true);
        world.RunFor(Hour + 15 * Minute);
        if (original.Core.CloneReason is { } reason)
            throw new ScenarioFailedException($"the clone stopped an hour ago but is still reported: {reason}");
        world.RunFor(Policy.Timings.LeaseTtlMs + 2 * Day);
        figures["fewest copies at the end"] = world.GetMinCopies();
        if (world.GetMinCopies() < Copies) throw new ScenarioFailedException(world.DescribeCopies());
    }

    private static void StartAllBut(SimWorld world, int last)
    {
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < last; node++)
        {
            world.RunFor(Second);
            world.Start(node, 0);
        }
    }

    private static void AssertNeitherFetches(
        SimWorld world, SimNode original, SimNode clone, SortedDictionary<string, long> figures)
    {
        world.FetchStarted = (node, _, _) =>
        {
            if (node == original || node == clone)
                throw new ScenarioFailedException($"n{node.Number} fetches a slice while its clone is running");
        };
        SortedSet<Core.Common.Values.Hash256> recordIds = [];
        for (var model = Models; model < 3 * Models; model++)
            world.AddModel(0, model, Slices, 128 * MiB);
        for (var minute = 0; minute < 24 * 60; minute++)
        {
            world.RunFor(Minute);
            recordIds.UnionWith(world.Nodes[0].Core.Records.Where(r => r.Author == original.Id).Select(r => r.Id));
        }
        world.FetchStarted = null;
        figures["records of the two in a day"] = recordIds.Count;
        if (recordIds.Count > MaxRecords)
            throw new ScenarioFailedException($"the two nodes keep overriding each other: {recordIds.Count} records");
        figures["copies of new slices"] = world.GetMinCopies();
        if (world.GetMinCopies() < Copies) throw new ScenarioFailedException(world.DescribeCopies());
    }
}
