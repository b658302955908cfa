using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Measures a new node's initial sync, from an invite that lists three of a few fully synced nodes. Each member has a
/// node record and two holdings, written within the last day, or within the last month and renewed in the last day.
/// Signature verification time is not included.
/// </summary>
internal static class JoinTrial
{
    private const long Second = 1_000, Minute = 60 * Second, Day = 86_400 * Second;
    private const int SyncedNodes = 6, HoldingsPerNode = 2;

    /// <param name="seed">The random seed.</param>
    /// <param name="members">Number of members.</param>
    /// <param name="renewed">Whether records are up to a month old and kept alive by renewals.</param>
    /// <param name="figures">Receives the results.</param>
    /// <param name="progress">Receives progress messages.</param>
    public static void Run(
        ulong seed, int members, bool renewed, SortedDictionary<string, long> figures, TextWriter? progress)
    {
        var world = new OverlayWorld(seed, SyncedNodes + 1);
        var newcomer = world.Nodes[SyncedNodes];
        var charter = world.CreateCharter();
        var records = Enumerable.Range(SyncedNodes + 1, members)
            .SelectMany(m => renewed ? CreateRenewedRecords(world, seed, m) : CreateRecords(world, seed, m, Day))
            .ToList();
        var addresses = Enumerable.Range(0, SyncedNodes).Select(OverlayNet.GetAddress).ToList();
        foreach (var node in world.Nodes.Take(SyncedNodes))
        {
            node.Records.Offer(charter, world.Now);
            foreach (var record in records) node.Records.Offer(record, world.Now);
            node.Start([], addresses);
        }
        world.RunFor(2 * Minute);
        progress?.WriteLine($"{records.Count} records, {GC.GetTotalMemory(false) >> 20} MiB");
        newcomer.Start([], addresses.Take(3));
        var everything = world.Nodes[0].Records.Count;
        var ms = world.RunUntil(30 * Minute, 100, () => newcomer.Records.Count >= everything);
        figures["offences"] = world.Nodes.Sum(n => n.Violations);
        figures["records"] = everything;
        figures["bytes of the records"] = records.Sum(r => (long)r.Bytes.Length);
        figures["ms until it knows them"] = ms;
        figures["bytes received until then"] = world.Net.SentTo[SyncedNodes];
        figures["bytes sent until then"] = world.Net.SentBy[SyncedNodes];
    }

    private static IEnumerable<Record> CreateRenewedRecords(OverlayWorld world, ulong seed, int member)
    {
        var kept = CreateRecords(world, seed, member, 30 * Day).ToList();
        var issuedMs = world.Now.UnixMs - world.Random.NextBelow(Day);
        var renewal = RecordEnvelopeCodec.Write(
            new WideKey(seed, member), world.Network, RecordKind.Renewal, [],
            LeaseRenewalCodec.Write(kept.Select(r => r.Id.Prefix)), (ulong)issuedMs, issuedMs,
            TimingProfile.Real.LeaseTtlMs);
        return [renewal, .. kept];
    }

    private static IEnumerable<Record> CreateRecords(OverlayWorld world, ulong seed, int member, long withinMs)
    {
        var key = new WideKey(seed, member);
        var issuedMs = world.Now.UnixMs - world.Random.NextBelow(withinMs);
        var holdings = Enumerable.Range(member, HoldingsPerNode)
            .Select(model => SampleRecords.CreateHolding(world.Network, key, model, (ulong)issuedMs, issuedMs))
            .ToList();
        return holdings.Prepend(SampleRecords.CreateNodeRecord(world.Network, key, member, (ulong)issuedMs, issuedMs));
    }
}
