using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm.Migration;

/// <summary>A record that is not signed yet.</summary>
public sealed record UnsignedRecord(RecordKind Kind, ReadOnlyMemory<byte> Subject, IMessage Body, long TtlMs)
{
    /// <summary>
    /// Signs the drafts, which must differ in kind or subject. They share one sequence number, because sequence numbers
    /// follow the clock: thousands of consecutive ones would run ahead of it, and peers would reject the records.
    /// </summary>
    public static IReadOnlyList<Record> SignAll(
        IEnumerable<UnsignedRecord> drafts, ISigner key, NetworkId network, ulong seq, long nowMs) =>
        [.. drafts.Select(
            d => RecordEnvelopeCodec.Write(key, network, d.Kind, d.Subject.Span, d.Body, seq, nowMs, d.TtlMs))];
}
