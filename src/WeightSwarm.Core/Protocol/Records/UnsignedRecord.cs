using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>A record that is not signed yet.</summary>
public sealed record UnsignedRecord(RecordKind Kind, ReadOnlyMemory<byte> Subject, IMessage Body, long TtlMs)
{
    /// <summary>
    /// Signs a batch of records, which must differ in kind or subject, with one shared sequence number. Peers read that
    /// number as a time in milliseconds, so a separate number for each record could run into the future and be
    /// rejected.
    /// </summary>
    public static IReadOnlyList<Record> SignAll(
        IEnumerable<UnsignedRecord> drafts, ISigner key, NetworkId network, ulong seq, long nowMs) =>
        [.. drafts.Select(
            d => RecordEnvelopeCodec.Write(key, network, d.Kind, d.Subject.Span, d.Body, seq, nowMs, d.TtlMs))];
}
