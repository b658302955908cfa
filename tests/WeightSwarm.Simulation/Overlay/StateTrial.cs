using System.Net;
using System.Runtime.CompilerServices;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Measures the memory of one complete core, including its view and plan but not the rest of the daemon. It knows each
/// member's node record, two holdings (written within a month) and renewal, and one entry per ten members.
/// </summary>
internal static class StateTrial
{
    private const long Minute = 60_000, Day = 1_440 * Minute;
    private const int HoldingsPerNode = 2, MembersPerModel = 10, Slices = 64;
    private const long SliceBytes = 1L << 30;

    public static void Run(ulong seed, int nodes, SortedDictionary<string, long> figures)
    {
        // Warm up, so that memory allocated on first use is not counted.
        _ = CreateCore(seed, 10, figures);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var core = CreateCore(seed, nodes, figures);
        figures["bytes of memory"] = GC.GetTotalMemory(forceFullCollection: true) - before;
        figures["bytes of memory, per member"] = figures["bytes of memory"] / nodes;
        figures["nodes in the view"] = core.View!.Nodes.Count;
        figures["models in the view"] = core.View.Models.Length;
        figures["deficits in the plan"] = core.Plan.Steps.Length;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static SwarmCore CreateCore(ulong seed, int nodes, SortedDictionary<string, long> figures)
    {
        var (founder, own) = (new WideKey(seed, -1), new WideKey(seed, 0));
        var network = new NetworkId(founder.Id.Hash);
        var unixMs = SimWorld.EpochUnixMs + 40 * Day;
        var records = CreateRecords(seed, nodes, founder, network, unixMs);
        figures["records"] = records.Count;
        figures["bytes of the records"] = records.Sum(r => (long)r.Length);
        var core = new SwarmCore(
            new SwarmCoreDependencies(network, own, own, new Counter(), seed, new byte[32]), new Instant(Day, unixMs));
        core.Handle(new CoreInput.RecordsRestored(records), new Instant(Day, unixMs));
        core.Handle(
            new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
                [(IPAddress.Parse("198.51.100.1"), 7000, 7001)], "", "", false, "sim", unixMs)),
            new Instant(Day, unixMs));
        core.Handle(new CoreInput.StartupLoadCompleted(), new Instant(Day, unixMs));
        for (var at = Minute; at <= 20 * Minute; at += Minute)
            core.Handle(new CoreInput.Tick(), new Instant(Day + at, unixMs + at));
        return core;
    }

    private static List<ReadOnlyMemory<byte>> CreateRecords(
        ulong seed, int nodes, WideKey founder, NetworkId network, long unixMs)
    {
        var random = new SplitMix64(seed);
        var models = Math.Max(1, nodes / MembersPerModel);
        List<Record> records =
        [
            RecordEnvelopeCodec.Write(
                founder, network, RecordKind.Charter, [],
                RecordBodyCodec.MapCharter(new Charter("simulation", [], ReplicationPolicy.Default)), 1, unixMs,
                GossipRecordSet.CatalogueTtlMs),
        ];
        for (var model = 0; model < models; model++)
        {
            var entry = CreateEntry(model);
            records.Add(RecordEnvelopeCodec.Write(
                founder, network, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), 1, unixMs,
                GossipRecordSet.CatalogueTtlMs));
        }
        for (var member = 1; member <= nodes; member++)
            records.AddRange(CreateMemberRecords(new WideKey(seed, member), member, models, network, unixMs, random));
        return [.. records.Select(r => r.Bytes)];
    }

    private static IEnumerable<Record> CreateMemberRecords(
        WideKey key, int member, int models, NetworkId network, long unixMs, SplitMix64 random)
    {
        var issuedMs = unixMs - random.NextBelow(30 * Day);
        var holdings = Enumerable.Range(member, HoldingsPerNode).Select(n => n % models).Distinct()
            .Select(model => SampleRecords.CreateHolding(network, key, model, (ulong)issuedMs, issuedMs)).ToList();
        var node = SampleRecords.CreateNodeRecord(network, key, member, (ulong)issuedMs, issuedMs);
        yield return node;
        foreach (var holding in holdings) yield return holding;
        var renewedMs = unixMs - random.NextBelow(Day);
        yield return RecordEnvelopeCodec.Write(
            key, network, RecordKind.Renewal, [],
            LeaseRenewalCodec.Write(holdings.Prepend(node).Select(r => r.Id.Prefix)),
            (ulong)renewedMs, renewedMs, TimingProfile.Real.LeaseTtlMs);
    }

    private static CatalogueEntry CreateEntry(int model)
    {
        var id = Hash256.Compute(BitConverter.GetBytes(model));
        return new CatalogueEntry
        {
            ModelId = id,
            Model = $"sim/model-{model}",
            Revision = "1",
            InfoHashV1 = [.. id.ToArray()[..20]],
            ManifestHash = id,
            MetainfoHash = id,
            MetainfoBytes = 1000,
            PieceLength = 16 << 20,
            Pieces = (int)(Slices * SliceBytes >> 24),
            PiecesPerSlice = (int)(SliceBytes >> 24),
            Bytes = Slices * SliceBytes,
            Files = 1,
            Licence = "MIT",
            SliceLeaves = [.. Enumerable.Repeat((int)(SliceBytes >> 14), Slices)],
        };
    }

    private sealed class Counter : ISequenceNumberSource
    {
        public ulong Last { get; private set; }

        public ulong Next(long unixMs) => Last = Math.Max(Last + 1, (ulong)unixMs);

        public void JumpAbove(ulong seq) => Last = Math.Max(Last, seq);

        public void RewindTo(ulong seq) => Last = seq;
    }
}
