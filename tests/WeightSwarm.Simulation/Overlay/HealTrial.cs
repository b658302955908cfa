using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Partitions the network in half for a day in which every node publishes, then measures the recovery.
/// </summary>
internal static class HealTrial
{
    private const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute;

    /// <summary>Maximum number of publishing nodes, so that the record sets of a large network fit in memory.</summary>
    private const int MaxAuthors = 1_000;

    public static void Run(ulong seed, int nodes, SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var world = new OverlayWorld(seed, nodes);
        var newest = Enumerable.Range(0, nodes > 2_000 ? 200 : Math.Min(nodes, MaxAuthors))
            .Select(world.CreateNodeRecord).ToArray();
        world.Preload(newest);
        world.StartAll(nodes <= 256 ? nodes : 48, monitors: 8);
        world.RunFor(7 * Minute);
        var half = world.Random.Pick(nodes, nodes / 2).ToHashSet();
        var cutMs = nodes <= 2_000 ? 24 * Hour : 2 * Hour;
        for (var author = 0; author < newest.Length; author++)
        {
            var publisher = author;
            world.In(world.Random.NextBelow(cutMs - Minute), () =>
            {
                newest[publisher] = world.CreateNodeRecord(publisher);
                world.Nodes[publisher].Publish(newest[publisher]);
            });
        }
        world.Partition(node => half.Contains(node) ? 1 : 0);
        world.RunFor(cutMs);
        var (records, bytes) = CountMissing(world, newest);
        progress?.WriteLine($"partitioned for {cutMs / Hour} h: {world.Events} events, {records} records missing");
        if (records < nodes * (long)newest.Length / 4)
            throw new ScenarioFailedException($"only {records} records are missing, so the partition had no effect");
        world.Net.ClearCounts();
        world.Partition(null);
        var healedMs = world.RunUntil(15 * Minute, Second, () => CountMissing(world, newest).Records == 0);
        figures["offences"] = world.Nodes.Sum(n => n.Violations);
        figures["hours of the cut"] = cutMs / Hour;
        figures["records that each lacks at the end of the cut"] = records / nodes;
        figures["s to equal views"] = healedMs < 0 ? -1 : healedMs / Second;
        figures["pushed bytes per 1000 of the least"] =
            world.Net.Bytes[(int)V1.Frame.KindOneofCase.Push] * 1000 / bytes;
        figures["all bytes per 1000 of the least"] = world.Net.Bytes.Sum() * 1000 / bytes;
    }

    /// <summary>Counts the missing records and their bytes over all nodes.</summary>
    private static (long Records, long Bytes) CountMissing(OverlayWorld world, Record[] newest)
    {
        long records = 0, bytes = 0;
        foreach (var node in world.Nodes)
            foreach (var record in newest)
                if (node.Records.Find(record.Id) is null)
                    (records, bytes) = (records + 1, bytes + record.Bytes.Length);
        return (records, bytes);
    }
}
