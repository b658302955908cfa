using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Wall clocks differ by up to the allowed skew, and one clock by more.</summary>
internal sealed class ClockSkew : Scenario
{
    public override string Name => "clock-skew";
    public override string Description =>
        "clocks off by up to half the allowed skew; one far ahead is ignored until corrected";
    public override int DefaultNodes => 8;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        // Any two of the good clocks differ by less than the allowance.
        var maxOffsetMs = TimingProfile.Drill.ClockSkewMs / 2;
        foreach (var node in world.Nodes) node.Clock.Jump(0, world.Random.NextBelow(2 * maxOffsetMs) - maxOffsetMs);
        var bad = world.Nodes[^1];
        bad.Clock.Correct(0);
        bad.Clock.Jump(0, 10 * Minute);
        StartAll(world);
        world.RunFor(5 * Second);
        world.AddModel(0, 1, 16, 64 * MiB);
        figures["ms to target copies"] = world.RunUntil("3 copies on nodes with good clocks", 2 * Minute, world.TickMs,
            () => CountGoodCopies(world, bad) >= 3, world.DescribeCopies);
        world.RunFor(20 * Second);
        AssertNoFetchActivity(world, 30 * Second);
        foreach (var node in world.Nodes.Where(n => n != bad))
        {
            if (node.Core.Nodes.ContainsKey(bad.Id))
                throw new ScenarioFailedException($"n{node.Number} accepted a record dated ten minutes ahead");
            foreach (var other in world.Nodes.Where(o => o != bad))
                if (node.ConsidersAbsent(other.Id))
                    throw new ScenarioFailedException($"n{node.Number} considers running node n{other.Number} absent");
        }
        AssertLossDetected(world, figures, bad);
        CorrectClock(world, figures, bad);
    }

    private static void AssertLossDetected(SimWorld world, SortedDictionary<string, long> figures, SimNode bad)
    {
        var victim = world.Nodes[..^1].Skip(1).MaxBy(n => n.Disk.Intact.Count)!;
        world.Stop(victim.Number, hostToo: true);
        figures["ms to miss the dead"] = world.RunUntil("the dead node is detected", Minute, world.TickMs,
            () => world.Live.Where(n => n != bad).All(n => n.ConsidersAbsent(victim.Id)));
        figures["ms to repair"] = world.RunUntil("3 copies again", 3 * Minute, world.TickMs,
            () => CountGoodCopies(world, bad) >= 3, world.DescribeCopies);
    }

    /// <summary>Corrects the clock and restarts the daemon, as an operator would.</summary>
    private static void CorrectClock(SimWorld world, SortedDictionary<string, long> figures, SimNode bad)
    {
        world.Stop(bad.Number, hostToo: false);
        bad.Clock.Correct(world.NowMs);
        world.Start(bad.Number, 0);
        // The node's sequence number is ten minutes ahead, until it sees that its peers agree with its clock.
        figures["ms until the mended clock is heard"] =
            world.RunUntil("the corrected node is accepted", 11 * Minute, Second,
            () => world.Live.All(n => n.Core.Nodes.ContainsKey(bad.Id)));
        // Peers unlinked it for its future-dated records. Until that penalty decays it gets no broadcasts, and its view
        // equals the others' only by chance.
        figures["ms until it is a neighbour again"] = world.RunUntil(
            "the corrected node has a neighbour", 11 * Minute, Second, () => bad.Core.Peers.Any(peer => peer.Active));
        WaitForEqualViews(world, Minute);
    }

    private static int CountGoodCopies(SimWorld world, SimNode bad) =>
        world.Entries.Min(e => Enumerable.Range(0, e.Slices)
        .Min(s => world.Live.Count(n => n != bad && n.Disk.Has(e.ModelId, s))));
}
