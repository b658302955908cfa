using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

/// <summary>Creates records with fixed keys and a fixed time, signed with the simulator's fast keys.</summary>
internal static class TestRecords
{
    public const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour;

    public static SimKey Founder { get; } = new(7, -1);
    public static SimKey Alice { get; } = new(7, 1);
    public static SimKey Bob { get; } = new(7, 2);
    public static NetworkId Network { get; } = new(Founder.Id.Hash);
    public static Instant Now { get; } = new(5_000_000, 1_800_000_000_000);

    public static Record NodeRecord(SimKey key, ulong seq, long issuedMs, long ttlMs = 72 * Hour, ulong free = 1) =>
        RecordEnvelopeCodec.Write(
        key, Network, RecordKind.Node, [], new V1.Node { FreeBytes = free }, seq, issuedMs, ttlMs);

    public static Record CreateSigned(
        SimKey key, RecordKind kind, byte[] subject, IMessage body, long ttlMs = Hour, ulong seq = 1,
        long? issuedMs = null) =>
        RecordEnvelopeCodec.Write(key, Network, kind, subject, body, seq, issuedMs ?? Now.UnixMs, ttlMs);

    public static Record Charter(SimKey key, ReplicationPolicy policy, params Curator[] curators) =>
        Charter(key, 1, policy, curators);

    public static Record Charter(SimKey key, ulong seq, ReplicationPolicy policy, params Curator[] curators) =>
        CreateSigned(
        key, RecordKind.Charter, [], RecordBodyCodec.MapCharter(new Charter("test", [.. curators], policy)), 400 * Day,
        seq);

    public static Curator Curator(SimKey key, string scope, long expiresMs = 0, long budget = 0) =>
        new([.. key.PublicKey], expiresMs, scope, budget);

    public static Record Entry(SimKey key, string model) =>
        CreateSigned(
            key, RecordKind.Entry, Hash256.Compute("model"u8).ToArray(), RecordBodyCodec.MapEntry(EntryValue(model)),
            400 * Day);

    public static CatalogueEntry EntryValue(string model) => new()
    {
        ModelId = Hash256.Compute("model"u8),
        Model = model,
        Revision = "1",
        InfoHashV1 = [.. new byte[20]],
        ManifestHash = Hash256.Compute("manifest"u8),
        MetainfoHash = Hash256.Compute("metainfo"u8),
        MetainfoBytes = 1000,
        PieceLength = 1 << 20,
        Pieces = 16,
        PiecesPerSlice = 4,
        Bytes = 16 << 20,
        Files = 1,
        Licence = "MIT",
        SliceLeaves = [256, 256, 256, 256],
    };

    /// <summary>Decodes a record and offers it. <paramref name="record"/> is null if it cannot be decoded.</summary>
    public static AddRecordResult Offer(
        this GossipRecordSet set, ReadOnlyMemory<byte> bytes, Instant now, out Record? record)
    {
        record = set.Read(bytes);
        return record is null ? AddRecordResult.Malformed : set.Offer(record, now);
    }
}
