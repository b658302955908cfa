using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Measures the daily traffic of leases, with a node record and twelve holdings per node and keys of realistic length.
/// Compares rewriting every record and sending one renewal against a baseline with no publishing. One node is offline
/// for the day and then catches up.
/// </summary>
internal static class LeaseTrial
{
    private const long Second = 1_000, Minute = 60 * Second, Day = 86_400 * Second;
    private const int HoldingsPerNode = 12;
    private const string Quiet = "quiet";

    public static void Run(ulong seed, int nodes, SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var quiet = RunDay(seed, nodes, Quiet, static (_, _) => [], figures, progress);
        foreach (var (mode, createRecords) in new (string, Func<Member, long, IEnumerable<Record>>)[]
        {
            ("anew", static (member, unixMs) => member.RewriteRecords(unixMs)),
            ("renewed", static (member, unixMs) => [member.CreateRenewal(unixMs)]),
        })
            figures[$"{mode}: bytes per node and day"] =
                RunDay(seed, nodes, mode, createRecords, figures, progress) - quiet;
    }

    /// <summary>Simulates one day and returns the mean bytes sent per node.</summary>
    private static long RunDay(
        ulong seed, int nodes, string mode, Func<Member, long, IEnumerable<Record>> createRecords,
        SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var world = new OverlayWorld(seed, nodes);
        var members = Enumerable.Range(0, nodes).Select(n => new Member(world, n)).ToArray();
        // The initial leases outlast the measured day.
        world.Preload([.. members.SelectMany(m => m.RewriteRecords(world.Now.UnixMs))]);
        world.StartAll(nodes <= 256 ? nodes : 48, monitors: 8);
        world.RunFor(7 * Minute);
        var away = (int)world.Random.NextBelow(nodes);
        world.Net.ClearCounts();
        world.Partition(node => node == away ? 1 : 0);
        foreach (var member in members.Where(m => m.Number != away))
            world.In(world.Random.NextBelow(Day - Minute), () =>
            {
                foreach (var record in createRecords(member, world.Now.UnixMs))
                {
                    member.Newest[record.Key] = record;
                    world.Nodes[member.Number].Publish(record);
                }
            });
        world.RunFor(Day);
        var bytes = world.Net.SentBy.Sum() / nodes;
        progress?.WriteLine($"{mode}: {world.Events} events");
        if (mode != Quiet) CatchUp(world, away, members, mode, figures);
        figures["offences"] = figures.GetValueOrDefault("offences") + world.Nodes.Sum(n => n.Violations);
        return bytes;
    }

    private static void CatchUp(
        OverlayWorld world, int away, Member[] members, string mode, SortedDictionary<string, long> figures)
    {
        var newest = members.SelectMany(m => m.Newest.Values).ToList();
        var (missing, node) = (newest.Where(r => world.Nodes[away].Records.Find(r.Id) is null).ToList(),
            world.Nodes[away]);
        world.Net.ClearCounts();
        world.Partition(null);
        figures[$"{mode}: records lacking after a day away"] = missing.Count;
        figures[$"{mode}: bytes of those"] = missing.Sum(r => (long)r.Bytes.Length);
        figures[$"{mode}: ms until it has them"] = world.RunUntil(
            15 * Minute, 10, () => missing.TrueForAll(r => node.Records.Find(r.Id) is not null));
        figures[$"{mode}: bytes that it was sent until then"] = world.Net.SentTo[away];
    }

    /// <summary>A node and its published records.</summary>
    private sealed class Member(OverlayWorld world, int number)
    {
        public int Number => number;

        public SortedDictionary<RecordKey, Record> Newest { get; } = [];

        public List<Record> RewriteRecords(long unixMs)
        {
            var (key, network) = (world.Nodes[number].Key, world.Network);
            List<Record> records = [SampleRecords.CreateNodeRecord(network, key, number, (ulong)unixMs, unixMs)];
            for (var model = 0; model < HoldingsPerNode; model++)
                records.Add(SampleRecords.CreateHolding(network, key, number + model, (ulong)unixMs, unixMs));
            foreach (var record in records) Newest[record.Key] = record;
            return records;
        }

        public Record CreateRenewal(long unixMs) => RecordEnvelopeCodec.Write(
            world.Nodes[number].Key, world.Network, RecordKind.Renewal, [],
            LeaseRenewalCodec.Write(
                Newest.Values.Where(r => LeaseRenewalCodec.MayRenew(r.Kind)).Select(r => r.Id.Prefix)),
            (ulong)unixMs, unixMs, TimingProfile.Real.LeaseTtlMs);
    }
}
