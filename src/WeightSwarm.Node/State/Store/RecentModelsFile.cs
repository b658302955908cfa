using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

internal sealed record SavedOffer(byte[] Entry, long OfferedMs, long OverridesMs, string? RejectionReason);

internal sealed record SavedPeerAddress(byte[] Node, string EndPoint);

internal sealed record RecentModels(
    string Network, byte[][] Entries, byte[][] Records, SavedOffer[] Offers, SavedPeerAddress[] Peers);

[JsonSerializable(typeof(RecentModels))]
internal sealed partial class RecentModelsJsonContext : JsonSerializerContext;

/// <summary>
/// A supplement to the database's backup, so that adding a model needs no new one: the entries that were stored or
/// signed since then, the queue of offers, and the addresses of peers, which have the remaining records. The file is a
/// SHA-256 hash, followed by the JSON that it covers.
/// </summary>
internal sealed class RecentModelsFile(NodeStore store, string databasePath)
{
    private const int MaxPeers = 64;
    private const long MaxBytes = 1 << 28;
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly string _path = databasePath + ".recent";

    /// <summary>Returns the contents for <see cref="Write"/>.</summary>
    public byte[] Render(IEnumerable<CatalogueEntry> entries, IEnumerable<Record> records)
    {
        var offers = store.Offers.List().Select(
            offer => new SavedOffer(Encode(offer.Entry), offer.OfferedMs, offer.OverridesMs, offer.RejectionReason));
        var peers = store.Peers.Load(MaxPeers).OrderBy(peer => peer.Node)
            .Select(peer => new SavedPeerAddress(peer.Node.Hash.ToArray(), peer.EndPoint.ToString()));
        var recent = new RecentModels(
            $"{store.Membership.Get()?.Network}", [.. entries.Select(Encode)],
            [.. records.Select(record => record.Bytes.ToArray())], [.. offers], [.. peers]);
        return JsonSerializer.SerializeToUtf8Bytes(recent, RecentModelsJsonContext.Default.RecentModels);
    }

    /// <exception cref="IOException">The write failed.</exception>
    public void Write(byte[] json) =>
        AtomicFile.Write(_path, [.. Hash256.Compute(json).ToArray(), .. json], Mode0640, replace: true);

    /// <summary>
    /// Adds the file's contents to a database that has just replaced a corrupt one. <paramref name="copyMs"/> is the
    /// Unix time of the backup that it came from, if any. A damaged file is ignored.
    /// </summary>
    public void Restore(long? copyMs)
    {
        if (BoundedFileReader.TryRead(_path, MaxBytes) is not { Length: > Hash256.Size } file) return;
        var json = file.AsSpan(Hash256.Size);
        if (Hash256.Compute(json) != new Hash256(file.AsSpan(0, Hash256.Size))) return;
        var recent = JsonSerializer.Deserialize(json, RecentModelsJsonContext.Default.RecentModels)!;
        var network = store.Membership.Get()?.Network;
        // The models of one network must not be offered to another.
        if (recent.Network != $"{network}") return;
        if (network is { } id)
            store.Records.UpsertNewer(recent.Records.Select(bytes => RecordEnvelopeCodec.Read(bytes, id))
                .OfType<Record>().Select(StoredRecord.FromRecord));
        var writtenMs = new DateTimeOffset(File.GetLastWriteTimeUtc(_path)).ToUnixTimeMilliseconds();
        if (writtenMs < copyMs) return;
        store.Peers.Upsert(recent.Peers.Select(
            peer => new KnownPeer(new NodeId(new Hash256(peer.Node)), IPEndPoint.Parse(peer.EndPoint), writtenMs)));
        foreach (var bytes in recent.Entries)
            if (RecordBodyCodec.ParseEntry(bytes) is { } entry)
                store.Entries.Save(entry);
        store.Offers.Remove(store.Offers.List().Select(offer => offer.Entry.ModelId));
        store.Offers.Save(recent.Offers.Select(Decode).OfType<PendingOffer>());
    }

    private static byte[] Encode(CatalogueEntry entry) => RecordBodyCodec.MapEntry(entry).ToByteArray();

    private static PendingOffer? Decode(SavedOffer offer) => RecordBodyCodec.ParseEntry(offer.Entry) is { } entry
        ? new PendingOffer(entry, offer.OfferedMs, offer.OverridesMs, offer.RejectionReason) : null;
}
