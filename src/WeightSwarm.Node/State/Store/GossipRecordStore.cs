using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>The key under which a gossip record is stored. There is one record per (author, kind, subject).</summary>
/// <param name="Author">Id of the author's key.</param>
/// <param name="Kind">The kind's wire number, which this version may not know.</param>
/// <param name="Subject">Its meaning depends on the kind; at most 64 bytes.</param>
internal sealed record StoredRecordKey(NodeId Author, uint Kind, ReadOnlyMemory<byte> Subject);

/// <summary>
/// An accepted gossip record in its stored form: its author's sequence number, its expiry in Unix milliseconds and the
/// signed bytes as received. Immutable.
/// </summary>
internal sealed record StoredRecord(StoredRecordKey Key, ulong Seq, long ExpiresMs, ReadOnlyMemory<byte> Envelope)
{
    public static StoredRecord FromRecord(Record record) => new(
        new StoredRecordKey(record.Author, (uint)record.Kind, record.Subject.ToArray()), record.Seq,
        record.IssuedMs + record.TtlMs, record.Bytes);
}

/// <summary>
/// Stores the signed gossip records that this node has accepted. Writes always replace the stored value; the protocol
/// state machine decides which of two conflicting records wins. Thread-safe.
/// </summary>
internal sealed class GossipRecordStore(Database database)
{
    /// <summary>Writes records in one transaction. A later record replaces an earlier one with the same key.</summary>
    public void Upsert(IEnumerable<StoredRecord> records) => database.Write(session => Upsert(session, records));

    /// <summary>Writes those of the records whose stored version is missing or has a lower sequence number.</summary>
    public void UpsertNewer(IEnumerable<StoredRecord> records) => database.Write(session =>
    {
        const string select = "SELECT seq FROM record WHERE author = $author AND kind = $kind AND subject = $subject";
        foreach (var record in records)
            if (session.Query(select, row => row.ReadUnsigned(0), ToKeyParameters(record.Key)) is not [var seq]
                || seq < record.Seq)
                Upsert(session, [record]);
    });

    internal static void Upsert(SqlSession session, IEnumerable<StoredRecord> records) =>
        session.ExecuteEach(
            "INSERT INTO record (author, kind, subject, seq, expires_ms, envelope) " +
            "VALUES ($author, $kind, $subject, $seq, $expires, $envelope) " +
            "ON CONFLICT DO UPDATE SET " +
            "seq = excluded.seq, expires_ms = excluded.expires_ms, envelope = excluded.envelope",
            records,
            record => [
                .. ToKeyParameters(record.Key), ("$seq", SqliteColumnCodec.ToSigned(record.Seq)),
                ("$expires", record.ExpiresMs), ("$envelope", record.Envelope.ToArray())]);

    /// <summary>Loads all gossip records, ordered by author, kind and subject.</summary>
    public IReadOnlyList<StoredRecord> LoadAll() => database.Read(session => session.Query(
        "SELECT author, kind, subject, seq, expires_ms, envelope FROM record ORDER BY author, kind, subject",
        row => new StoredRecord(
            new StoredRecordKey(row.ReadNodeId(0), (uint)row.GetInt64(1), row.ReadBytes(2)),
            row.ReadUnsigned(3), row.GetInt64(4), row.ReadBytes(5))));

    /// <summary>
    /// Loads the signed bytes of all records of one kind, including those that expired while the daemon was stopped.
    /// </summary>
    public IReadOnlyList<byte[]> LoadEnvelopes(RecordKind kind) => database.Read(session => session.Query(
        "SELECT envelope FROM record WHERE kind = $kind ORDER BY seq", row => row.ReadBytes(0), ("$kind", (int)kind)));

    public long Count() => database.Read(session => session.Scalar("SELECT count(*) FROM record")) ?? 0;

    /// <summary>Removes the gossip records with these keys in one transaction.</summary>
    public void Delete(IEnumerable<StoredRecordKey> keys) => database.Write(session => session.ExecuteEach(
        "DELETE FROM record WHERE author = $author AND kind = $kind AND subject = $subject", keys,
        ToKeyParameters));

    private static (string Name, object? Value)[] ToKeyParameters(StoredRecordKey key) => [
        ("$author", key.Author.Hash.ToArray()), ("$kind", (long)key.Kind),
        ("$subject", key.Subject.ToArray())];
}
