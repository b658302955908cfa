using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Lifecycle.Upgrades;

/// <summary>
/// Recovers the network rules and catalogue entries that version 0.1 deleted when their time to live ended. SQLite
/// leaves deleted rows in the file until it reuses the space, and a record's signature proves that it is intact.
/// </summary>
internal static class DeletedRecordRecovery
{
    private const int LastExpiringSchema = 16;
    private const int UserVersionOffset = 60; // in SQLite's file header
    private const int ChunkBytes = 1 << 20;
    private const int KindOffset = 94; // after the author field and the tag of the kind

    // An envelope starts with its author: the field's tag and length, then the DER header of a P-256 key.
    private static ReadOnlySpan<byte> EnvelopeStart => [0x0A, 0x5B, 0x30, 0x59, 0x30, 0x13];

    /// <summary>Opens the database and, if version 0.1 wrote it, restores recoverable deleted records.</summary>
    /// <exception cref="NodeStoreException">The store cannot be opened or written.</exception>
    public static NodeStore OpenStore(string stateFolder, TimeProvider time)
    {
        // Scanned first, because the migration reuses free pages.
        var found = FindEnvelopes(Path.Combine(stateFolder, NodeStore.DatabaseName));
        var store = NodeStore.OpenForDaemon(stateFolder, time);
        if (found.Count > 0 && store.Membership.Get() is { } membership)
            Reinstate(found, membership.Network, store.Records, time.GetUtcNow().ToUnixTimeMilliseconds());
        return store;
    }

    private static void Reinstate(
        IEnumerable<ByteString> found, NetworkId network, GossipRecordStore records, long nowMs)
    {
        var stored = records.LoadAll().Select(r => r.Key)
            .Select(r => RecordKey.Create(r.Author, (RecordKind)r.Kind, r.Subject.Span)).ToHashSet();
        var verifier = new EcdsaVerifier();
        records.Upsert(found.Select(bytes => RecordEnvelopeCodec.Read(bytes.Memory, network)).OfType<Record>()
            .Where(r => !stored.Contains(r.Key) && RecordEnvelopeCodec.IsSigned(r, network, verifier))
            .GroupBy(r => r.Key, (_, versions) => versions.MaxBy(r => r.Seq)!)
            // A record that was deleted within its lease was revoked.
            .Where(r => r.IssuedMs + r.TtlMs <= nowMs)
            .Select(StoredRecord.FromRecord)
            .ToList());
    }

    private static HashSet<ByteString> FindEnvelopes(string database)
    {
        HashSet<ByteString> found = [];
        try
        {
            if (!File.Exists(database) || ReadSchemaVersion(database) > LastExpiringSchema) return found;
            string[] files = [database, database + "-wal", database + CorruptDatabaseRecovery.CopySuffix];
            foreach (var path in files.Where(File.Exists)) Scan(path, found);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Opening the store reports or repairs an unreadable database.
        }
        return found;
    }

    private static int ReadSchemaVersion(string database)
    {
        using var file = File.OpenHandle(database);
        Span<byte> version = stackalloc byte[sizeof(int)];
        RandomAccess.Read(file, version, UserVersionOffset);
        return BinaryPrimitives.ReadInt32BigEndian(version);
    }

    private static void Scan(string path, HashSet<ByteString> found)
    {
        using var file = File.OpenHandle(path);
        var buffer = new byte[ChunkBytes + RecordEnvelopeCodec.MaxBytes];
        for (long offset = 0; RandomAccess.Read(file, buffer, offset) is > 0 and var end; offset += ChunkBytes)
            for (var at = 0; buffer.AsSpan(at..end).IndexOf(EnvelopeStart) is >= 0 and var skipped; at++)
            {
                at += skipped;
                if (at + KindOffset < end
                    && (RecordKind)buffer[at + KindOffset] is RecordKind.Charter or RecordKind.Entry
                    && MeasureEnvelope(buffer, at, Math.Min(end - at, RecordEnvelopeCodec.MaxBytes)) is { } length)
                    found.Add(ByteString.CopyFrom(buffer, at, length));
            }
    }

    /// <summary>Returns a serialised record's length in bytes, with its signature; null if it is damaged.</summary>
    private static int? MeasureEnvelope(byte[] buffer, int start, int maxLength)
    {
        using var input = new CodedInputStream(buffer, start, maxLength);
        try
        {
            while (input.ReadTag() is not 0 and var tag)
            {
                input.SkipLastField();
                if (WireFormat.GetTagFieldNumber(tag) == V1.Envelope.SignatureFieldNumber)
                    return (int)input.Position - start;
            }
            return null;
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidOperationException)
        {
            return null;
        }
    }
}
