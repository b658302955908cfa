using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// An immutable signed statement, the unit of gossip. Its bytes are stored and forwarded as received, never re-encoded.
/// </summary>
public sealed class Record
{
    private readonly byte[] _bytes;
    private readonly EnvelopeFieldOffsets _offsets;

    internal Record(byte[] bytes, V1.Envelope envelope, Hash256 id)
    {
        (_bytes, _offsets) = (bytes, EnvelopeFieldOffsets.Locate(bytes, envelope));
        (Id, Seq, IssuedMs, TtlS) = (id, envelope.Seq, (long)envelope.IssuedMs, envelope.TtlS);
        Key = RecordKey.Create(NodeId.FromPublicKey(PublicKey), (RecordKind)envelope.Kind, Subject);
    }

    /// <summary>The whole record as stored and sent: a serialised <see cref="V1.Envelope"/>.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;
    /// <summary>SHA-256 of the signed bytes.</summary>
    public Hash256 Id { get; }
    /// <summary>SHA-256 of the author's key.</summary>
    public NodeId Author => Key.Author;
    /// <summary>The record's author, kind and subject. A newer record with the same key replaces this one.</summary>
    public RecordKey Key { get; }
    /// <summary>The record's kind, which may be unknown to this version.</summary>
    public RecordKind Kind => Key.Kind;
    /// <summary>The sequence number. Of two records with the same key, the one with the larger number wins.</summary>
    public ulong Seq { get; }
    /// <summary>The author's wall clock when it signed, Unix milliseconds.</summary>
    public long IssuedMs { get; }
    /// <summary>The record's lifetime from its issue time, in milliseconds.</summary>
    public long TtlMs => TtlS * 1000L;
    /// <summary><see cref="IssuedMs"/> in days since 1970-01-01. Reconciliation sorts records by this first.</summary>
    public uint IssuedDay => (uint)(IssuedMs / 86_400_000);
    /// <summary>What the record is about, such as a model id. The format depends on the record's kind.</summary>
    public ReadOnlySpan<byte> Subject => _offsets.Subject.Slice(_bytes);
    /// <summary>The serialised message for the record's kind.</summary>
    public ReadOnlySpan<byte> Body => _offsets.Body.Slice(_bytes);
    /// <summary>The author's SubjectPublicKeyInfo (DER).</summary>
    public ReadOnlySpan<byte> PublicKey => _offsets.Author.Slice(_bytes);
    internal ReadOnlySpan<byte> Signature => _offsets.Signature.Slice(_bytes);
    internal uint TtlS { get; }
    internal RecordIndexItem IndexItem => new(IssuedDay, Id);

    /// <summary>
    /// The kinds that are kept after they expire. Backups and archives keep exactly these.
    /// </summary>
    public static ReadOnlySpan<RecordKind> PermanentKinds =>
        [RecordKind.Charter, RecordKind.Entry, RecordKind.MemberList, RecordKind.Commit];

    /// <summary>Whether the record is of one of the <see cref="PermanentKinds"/>.</summary>
    public bool IsPermanent => PermanentKinds.Contains(Kind);

    /// <summary>Whether the record lists or withdraws a model, or one of its commits.</summary>
    public bool IsListing => Kind is RecordKind.Entry or RecordKind.Commit;

    /// <summary>Whether the record only cancels an earlier one with the same key. It expires almost at once.</summary>
    public bool IsRetraction => TtlMs == GossipRecordSet.RetractionTtlMs;

    /// <summary>
    /// Whether the issue time, or the sequence number (which follows the clock), is after a Unix time.
    /// </summary>
    public bool IsDatedAfter(long unixMs) => IssuedMs > unixMs || Seq > (ulong)unixMs;

    private IMessage? _parsed;
    private object? _derived;

    /// <summary>
    /// Calls <paramref name="make"/> once and caches the result. A record has only one cache slot, so use the same
    /// function for all records of a kind.
    /// </summary>
    internal T GetDerived<T>(Func<Record, T> make) where T : class => _derived as T ?? (T)(_derived = make(this));

    /// <summary>Parses the body once and caches it. Callers must not modify the result.</summary>
    /// <exception cref="InvalidProtocolBufferException">The body is malformed.</exception>
    internal T GetBody<T>(MessageParser<T> parser) where T : class, IMessage<T> =>
        _parsed as T ?? (T)(_parsed = parser.ParseFrom(Body));
}

/// <summary>The key under which a newer record replaces an older one: author, kind and the subject's SHA-256.</summary>
public readonly record struct RecordKey(NodeId Author, RecordKind Kind, Hash256 Subject) : IComparable<RecordKey>
{
    /// <summary>Creates a key, hashing the subject.</summary>
    public static RecordKey Create(NodeId author, RecordKind kind, ReadOnlySpan<byte> subject) =>
        new(author, kind, Hash256.Compute(subject));

    /// <inheritdoc/>
    public int CompareTo(RecordKey other)
    {
        var order = Author.CompareTo(other.Author);
        if (order == 0) order = ((int)Kind).CompareTo((int)other.Kind);
        return order != 0 ? order : Subject.CompareTo(other.Subject);
    }
}
