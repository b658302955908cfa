using System.Buffers.Binary;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Reads and writes lease renewals: records that postpone the expiry of many other records by listing their short ids.
/// A node that holds a hundred models renews all of its records with one signature and about 1,100 bytes.
/// </summary>
internal static class LeaseRenewalCodec
{
    /// <summary>Maximum number of records that one lease renewal can list.</summary>
    public const int MaxListed = 1024;

    /// <summary>Maximum number of lease renewals per author. They are numbered from 0, and called pages.</summary>
    public const int MaxPages = 16;

    private static readonly byte[][] _subjects = [.. Enumerable.Range(0, MaxPages).Select(CreateSubject)];
    private static readonly Hash256[] _hashes = [.. _subjects.Select(s => Hash256.Compute(s))];

    /// <summary>Returns a renewal's <see cref="Record.Subject"/>: its page number, or empty for page 0.</summary>
    public static ReadOnlySpan<byte> GetSubject(int page) => _subjects[page];

    public static RecordKey GetKey(NodeId author, int page) => new(author, RecordKind.Renewal, _hashes[page]);

    internal static int GetPage(Record renewal) =>
        renewal.Subject.IsEmpty ? 0 : (int)BinaryPrimitives.ReadUInt32BigEndian(renewal.Subject);

    /// <summary>Whether records of a kind can be renewed. A renewal has no effect on any other kind.</summary>
    public static bool MayRenew(RecordKind kind) => kind is RecordKind.Node or RecordKind.Holding;

    /// <summary>Whether a record has outlived its time to live, and is valid only with a lease renewal.</summary>
    public static bool IsRequiredFor(Record record, Instant now) =>
        MayRenew(record.Kind) && record.IssuedMs + record.TtlMs <= now.UnixMs;

    public static V1.Renewal Write(IEnumerable<ulong> shortIds) => new() { Records = { shortIds.Order() } };

    /// <summary>Returns the 8-byte id prefixes of the records that a well-formed renewal extends, ascending.</summary>
    public static ReadOnlySpan<ulong> GetListedIds(Record renewal) => renewal.GetDerived(Read);

    public static bool Lists(Record renewal, Record record) =>
        renewal.Author == record.Author && MayRenew(record.Kind) && Lists(renewal, record.Id.Prefix);

    internal static bool Lists(Record renewal, ulong shortId) => GetListedIds(renewal).BinarySearch(shortId) >= 0;

    /// <exception cref="Google.Protobuf.InvalidProtocolBufferException">The body is malformed.</exception>
    internal static bool IsValid(Record record) => IsPage(record.Subject) && GetListedIds(record).Length <= MaxListed;

    private static bool IsPage(ReadOnlySpan<byte> subject) => subject.IsEmpty ||
        (subject.Length == 4 && BinaryPrimitives.ReadUInt32BigEndian(subject) is > 0 and < MaxPages);

    private static ulong[] Read(Record record) => [.. V1.Renewal.Parser.ParseFrom(record.Body).Records.Order()];

    private static byte[] CreateSubject(int page)
    {
        if (page == 0) return [];
        var subject = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(subject, (uint)page);
        return subject;
    }
}
