using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>Measures broadcast in a healthy network, and after a share of the nodes crash simultaneously.</summary>
internal static class SpreadTrial
{
    private const long Second = 1_000, Minute = 60 * Second;

    /// <summary>Above this number of nodes, each knows only a sample of the members.</summary>
    private const int MaxFullViewNodes = 256;

    public static void Run(
        ulong seed, int nodes, int crashPercent, SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var world = new OverlayWorld(seed, nodes);
        var isLarge = nodes > 20_000;
        world.StartAll(nodes <= MaxFullViewNodes ? nodes : isLarge ? 24 : 48, isLarge ? 0 : 8);
        world.RunFor(7 * Minute);
        PrintProgress(world, "settled", progress);
        var spread = new PropagationTracker(world);
        PublishRecords(world, spread, isLarge ? 3 : 10, 2 * Second);
        spread.Clear();
        MeasureSteadyState(world, spread, isLarge ? 6 : 30, figures);
        PrintProgress(world, "steady", progress);
        MeasureAfterCrash(world, spread, crashPercent, figures);
        PrintProgress(world, $"{crashPercent} % gone", progress);
    }

    private static void PrintProgress(OverlayWorld world, string what, TextWriter? progress) => progress?.WriteLine(
        $"{what}: {world.NowMs / Second} s, {world.Events} events, {world.Net.OpenStreams} streams, " +
        $"{GC.GetTotalMemory(false) >> 20} MiB");

    private static void PublishRecords(OverlayWorld world, PropagationTracker spread, int times, long gapMs)
    {
        for (var i = 0; i < times; i++)
        {
            spread.Publish(world.PickRunningNode());
            world.RunFor(1 + world.Random.NextBelow(2 * gapMs));
        }
        world.RunFor(20 * Second);
    }

    /// <summary>Measures steady-state broadcast, in which two records are occasionally in flight together.</summary>
    private static void MeasureSteadyState(
        OverlayWorld world, PropagationTracker spread, int times, SortedDictionary<string, long> figures)
    {
        world.Net.ClearCounts();
        PublishRecords(world, spread, times, Second);
        figures["broadcast p50 ms"] = spread.GetDelayQuantileMs(500);
        figures["broadcast p99 ms"] = spread.GetDelayQuantileMs(990);
        figures["broadcast max ms"] = spread.GetDelayQuantileMs(1000);
        figures["broadcast reached in 5 s, per million"] = spread.GetReachWithin(5 * Second);
        var (reached, _) = spread.Reach;
        figures["redundant pushes per 1000"] = (world.Net.PushedRecords - reached) * 1000 / reached;
        figures["ids announced per 1000 nodes and message"] = world.Net.AnnouncedIds * 1000 / reached;
        figures["links per 1000 nodes"] =
            world.Nodes.Sum(n => n.Peers.Count(p => p.Active)) * 1000L / world.Nodes.Length;
        spread.Clear();
    }

    private static void MeasureAfterCrash(
        OverlayWorld world, PropagationTracker spread, int percent, SortedDictionary<string, long> figures)
    {
        world.Crash(world.Random.Pick(world.Nodes.Length, world.Nodes.Length * percent / 100).ToHashSet());
        world.RunFor(100);
        spread.Publish(world.PickRunningNode());
        world.RunFor(5 * Minute);
        var at = $"after {percent} % crash";
        figures[$"{at}: p99 ms"] = spread.GetDelayQuantileMs(990);
        figures[$"{at}: reached in 5 s, per million"] = spread.GetReachWithin(5 * Second);
        figures[$"{at}: reached in 5 min, per million"] = spread.GetReachWithin(5 * Minute);
        figures[$"{at}: last ms"] = spread.GetDelayQuantileMs(1000);
        spread.Clear();
    }
}
