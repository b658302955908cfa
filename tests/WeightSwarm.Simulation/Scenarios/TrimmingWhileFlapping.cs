using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Every holder may trim while the network is partitioned differently every few seconds, with the maximum allowed clock
/// skew. The oracle checks every release.
/// </summary>
internal sealed class TrimmingWhileFlapping : Scenario
{
    private const int Rounds = 40;

    public override string Name => "trim-flap";
    public override string Description =>
        "eleven nodes, drill timings, 8 copies of 12 slices; the target drops to 2 while partitions flap";
    public override int DefaultNodes => 11;
    protected override ReplicationPolicy Policy => new(2, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        foreach (var node in world.Nodes) node.Clock.Jump(0, world.Random.NextBelow(Policy.Timings.ClockSkewMs));
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.AddModel(0, 1, 12, 64 * MiB, copies: 8);
        WaitForCopies(world, 8, 3 * Minute);
        world.ChangeCopies(0, entry.ModelId, 2);
        world.RunFor(Policy.Timings.EntrySettleMs);
        for (var round = 0; round < Rounds; round++)
        {
            var sides = world.Nodes.Select(_ => (int)world.Random.NextBelow(2)).ToArray();
            world.Net.Partition(node => sides[node]);
            world.RunFor(world.Random.NextBelow(6 * Second));
            world.Net.Partition(_ => 0);
            world.RunFor(world.Random.NextBelow(6 * Second));
            var minCopies = world.GetMinCopies();
            if (minCopies < 2 + ReleaseProcedure.TrimMargin)
                throw new ScenarioFailedException(
                    $"round {round}: trims left {minCopies} copies: {world.DescribeCopies()}");
        }
        figures["slices given up"] = world.Releases.Released.Proven;
    }
}
