using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>The replica target exceeds the capacity. The whole copies that fit must be made, and no more.</summary>
internal sealed class SmallDisks(string name, int latencyMs, long openMs) : Scenario
{
    private const int Slices = 16;
    private const long SliceBytes = 64 * MiB, Quota = 350_000_000;

    public override string Name => name;
    public override string Description =>
        $"16 slices of 64 MiB, added in place; four nodes of 350 MB, target of 3 copies, latency up to {latencyMs} ms";
    public override int DefaultNodes => 5;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, SliceBytes);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        world.Net.LatencyMs = (5, latencyMs);
        world.OpenMs = openMs;
        SetQuota(world, Quota, except: 0);
        StartAll(world);
        world.RunFor(5 * Second);
        world.AddModel(0, 1, Slices, SliceBytes);
        var fits = (world.Nodes.Length - 1) * (Quota / SliceBytes);
        var copies = (int)Math.Min(3, 1 + fits / Slices);
        figures["ms to fill"] = world.RunUntil($"{copies} copies", 5 * Minute, world.TickMs,
            () => world.GetMinCopies() >= copies, world.DescribeCopies);
        // With seconds of latency, some records are always in transit.
        if (latencyMs < 1_000) WaitForEqualViews(world, 30 * Second);
        world.RunFor(5 * Second);
        AssertNoFetchActivity(world, 3 * Minute);
        figures["fewest copies"] = world.GetMinCopies();
        figures["slices in fragments"] = world.CountCopies() - copies * Slices;
    }
}
