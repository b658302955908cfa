using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Tests clocks that are an hour fast, a day slow, set to 2038 or drifting by one percent. Two more hosts sleep for
/// twelve hours, one with a clock that counts the sleep and one without.
/// </summary>
internal sealed class ClockFaults : RealScenario
{
    public override string Name => "clock-faults";
    public override string Description =>
        "+1 h, -1 day, 2038, 1 % drift, 12 h of sleep; nothing wrongly expires or is released";
    public override int DefaultNodes => 30;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var bad = world.Random.Pick(world.Nodes.Length, 6).Select(n => world.Nodes[n]).ToList();
        var jumps = new[] { Hour, -Day, 2_145_916_800_000 - SimWorld.EpochUnixMs - world.NowMs };
        for (var i = 0; i < 3; i++) bad[i].Clock.Jump(world.NowMs, jumps[i]);
        bad[3].Clock.Drift(world.NowMs, 10_000);
        bad[4].Sleep(12 * Hour, countsSleep: false);
        bad[5].Sleep(12 * Hour, countsSleep: true);
        world.RunFor(10 * Minute);
        for (var i = 0; i < 3; i++)
            if (bad[i].Core.ClockSuspectReason is null)
                throw new ScenarioFailedException($"n{bad[i].Number} trusts a clock that is {jumps[i] / 1000} s off");
        for (var hour = 0; hour < 26; hour++)
        {
            world.RunFor(Hour);
            AssertRecordsValid(world, bad);
        }
        foreach (var node in bad) node.Clock.Correct(world.NowMs);
        bad[3].Clock.Drift(world.NowMs, 0);
        world.Log.Trace(world.NowMs, -1, "all clocks are corrected");
        figures["s to recover"] =
            world.RunUntil("all records of the corrected nodes are accepted", 10 * Minute, 10 * Second,
            world.ViewsEqual, world.DescribeViewDifferences) / Second;
        AssertNothingReleased(world);
        AssertConverges(world, figures, 5 * Minute);
    }

    /// <summary>Checks that nodes with good clocks keep each other's records and accept none from the future.</summary>
    private static void AssertRecordsValid(SimWorld world, List<SimNode> bad)
    {
        foreach (var node in world.Live.Except(bad))
        {
            foreach (var other in world.Live.Except(bad))
                if (!node.Core.Nodes.ContainsKey(other.Id))
                    throw new ScenarioFailedException($"n{node.Number} has lost the record of n{other.Number}");
            foreach (var record in node.Core.Records)
                if (record.IssuedMs > node.Now.UnixMs + world.Timings.ClockSkewMs)
                    throw new ScenarioFailedException(
                        $"n{node.Number} accepted {TraceFormatter.Format(world, record)}, dated in the future");
        }
    }
}
