using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// The catalogue lowers a replica target. Every holder may trim, but together they must not trim too much.
/// </summary>
internal sealed class Trimming : Scenario
{
    public override string Name => "trim";
    public override string Description =>
        "ten nodes, drill timings, 7 copies of 12 slices; the target drops to 2 and 4 remain";
    public override int DefaultNodes => 10;
    protected override ReplicationPolicy Policy => new(2, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 12, 64 * MiB, copies: 7);
        WaitForCopies(world, 7, 3 * Minute);
        world.ChangeCopies(0, entry.ModelId, 2);
        var floor = 2 + ReleaseProcedure.TrimMargin;
        figures["ms to the margin"] = world.RunUntil("surplus is trimmed", 20 * Minute, Second,
            () => AssertMinCopies(world, floor) == floor && GetMaxCopies(world, entry) == floor,
            () => world.DescribeCopies() + "\n  " + string.Join("\n  ",
                world.Nodes.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}"))));
        figures["slices given up"] = world.Releases.Released.Proven;
        world.RunFor(2 * Minute);
        AssertMinCopies(world, floor);
    }

    private static int AssertMinCopies(SimWorld world, int floor)
    {
        var min = world.GetMinCopies();
        return min >= floor ? min
            : throw new ScenarioFailedException($"a trim left fewer than {floor} copies: {world.DescribeCopies()}");
    }

    private static int GetMaxCopies(SimWorld world, CatalogueEntry entry) =>
        Enumerable.Range(0, entry.Slices).Max(slice => world.Oracle.CountCopies(entry.ModelId, slice));
}
