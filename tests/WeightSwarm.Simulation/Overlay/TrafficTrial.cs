using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Measures a node's outgoing traffic when all nodes publish at the rates of full cores in normal operation. The rates
/// come from `steady-4` with 100 nodes, from the second day on. The claim rate comes from its first day, scaled to the
/// repairs needed by nodes with lifetimes of 180 and 540 days and fifty slices each.
/// </summary>
internal static class TrafficTrial
{
    private const long Second = 1_000, Minute = 60 * Second, Day = 86_400 * Second;

    private const string Reports = "audit reports";

    /// <summary>Replicas per audit report, as in `steady-4`.</summary>
    private const int AuditedCopies = 12;

    /// <summary>A kind of record and the rate at which a node publishes it.</summary>
    /// <param name="Name">Name used in the figures.</param>
    /// <param name="PerThousandDays">Records per node per 1,000 days.</param>
    /// <param name="Write">Creates one record.</param>
    private sealed record RecordRate(string Name, int PerThousandDays, Func<OverlayWorld, int, Record> Write);

    private static readonly RecordRate[] _rates =
    [
        new("renewals", 990, CreateRenewal),
        new("node records", 100, static (world, node) => world.CreateNodeRecord(node)),
        new("observations", 645, static (world, node) => SampleRecords.CreateObservation(
            world.Network, world.Nodes[node].Key, world.Nodes[(node + 1) % world.Nodes.Length].Key,
            (ulong)world.Now.UnixMs, world.Now.UnixMs)),
        new("holdings", 120, static (world, node) => SampleRecords.CreateHolding(
            world.Network, world.Nodes[node].Key, node, (ulong)world.Now.UnixMs, world.Now.UnixMs)),
        new("claims", 830, static (world, node) => SampleRecords.CreateClaim(
            world.Network, world.Nodes[node].Key, node, (ulong)world.Now.UnixMs, world.Now.UnixMs)),
        new(Reports, 3_640, static (world, node) => SampleRecords.CreateAuditReport(
            world.Network, world.Nodes[node].Key, AuditedCopies, (ulong)world.Now.UnixMs, world.Now.UnixMs)),
    ];

    public static void Run(ulong seed, int nodes, SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var world = new OverlayWorld(seed, nodes);
        world.StartAll(nodes <= 256 ? nodes : nodes <= 20_000 ? 48 : 24, monitors: 8);
        world.RunFor(7 * Minute);
        progress?.WriteLine($"settled: {world.Events} events, {GC.GetTotalMemory(false) >> 20} MiB");
        // Keep the number of broadcasts constant: a larger network needs a shorter window.
        var window = Math.Clamp(50 * Day / nodes, 30 * Second, Day);
        Measure(world, [], window, "silence", figures, progress);
        Measure(world, [.. _rates.Where(s => s.Name != Reports)], window, "life", figures, progress);
        Measure(world, [.. _rates.Where(s => s.Name == Reports)], window, Reports, figures, progress);
        figures["offences"] = world.Nodes.Sum(n => n.Violations);
    }

    private static void Measure(
        OverlayWorld world, RecordRate[] rates, long windowMs, string name, SortedDictionary<string, long> figures,
        TextWriter? progress)
    {
        foreach (var rate in rates) ScheduleRecords(world, rate, windowMs);
        world.Net.ClearCounts();
        world.RunFor(windowMs);
        var sent = world.Net.SentBy.Order().Select(bytes => bytes * Second / windowMs).ToArray();
        figures[$"{name}: bytes per node and second"] = sent.Sum() / sent.Length;
        figures[$"{name}: bytes per second of the 95th of 100 nodes"] = sent[sent.Length * 95 / 100];
        progress?.WriteLine($"{name}: {windowMs / Second} s, {world.Events} events");
        world.RunFor(Minute);
    }

    private static void ScheduleRecords(OverlayWorld world, RecordRate rate, long windowMs)
    {
        var times = (Int128)world.Nodes.Length * rate.PerThousandDays * windowMs / (1_000 * Day);
        for (var i = 0; i < times; i++)
            world.In(world.Random.NextBelow(windowMs), () =>
            {
                var node = world.PickRunningNode();
                node.Publish(rate.Write(world, node.Number));
            });
    }

    private static Record CreateRenewal(OverlayWorld world, int node) => RecordEnvelopeCodec.Write(
        world.Nodes[node].Key, world.Network, RecordKind.Renewal, [],
        LeaseRenewalCodec.Write(Enumerable.Range(1, 4).Select(n => (ulong)n << 32)), (ulong)world.Now.UnixMs,
        world.Now.UnixMs, TimingProfile.Real.LeaseTtlMs);
}
