using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Issues sequence numbers that increase, even across restarts, unless they are explicitly rewound.</summary>
public interface ISequenceNumberSource
{
    /// <summary>The largest record sequence number that may have been used.</summary>
    ulong Last { get; }

    /// <summary>
    /// Saves the next sequence number to disk and returns it. It is at least <paramref name="unixMs"/>.
    /// </summary>
    ulong Next(long unixMs);

    /// <summary>Ensures that the next sequence number is larger than <paramref name="seq"/>.</summary>
    void JumpAbove(ulong seq);

    /// <summary>
    /// Durably lowers the last used sequence number, after a wrong clock made it too high for peers to accept.
    /// </summary>
    void RewindTo(ulong seq);
}

/// <summary>Creates and signs records with one key for one network.</summary>
public sealed class RecordSigner(ISigner signer, NetworkId network, ISequenceNumberSource sequence)
{
    /// <summary>The id of the signing key.</summary>
    public NodeId Id { get; } = NodeId.FromPublicKey(signer.PublicKey);

    /// <summary>
    /// Creates a signed record with the next sequence number. If <paramref name="clockTrusted"/>, the number is raised
    /// to the current Unix time in milliseconds. A wrong clock must not raise it, as peers reject future numbers.
    /// </summary>
    public Record Create(
        RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, long ttlMs, Instant now, bool clockTrusted = true)
    {
        var seq = sequence.Next(clockTrusted ? now.UnixMs : 0);
        return RecordEnvelopeCodec.Write(signer, network, kind, subject, body, seq, now.UnixMs, ttlMs);
    }

    /// <summary>
    /// Signs one of this signer's records again, with the next sequence number and the current time. Its kind, subject,
    /// body and time to live are kept. <paramref name="clockTrusted"/> is as for <see cref="Create"/>.
    /// </summary>
    public Record Reissue(Record record, Instant now, bool clockTrusted = true)
    {
        var seq = sequence.Next(clockTrusted ? now.UnixMs : 0);
        return RecordEnvelopeCodec.Write(
            signer, network, record.Kind, record.Subject, ByteString.CopyFrom(record.Body), seq, now.UnixMs,
            record.TtlMs);
    }

    /// <summary>
    /// Signs network rules or a catalogue entry to replace <paramref name="current"/>, even if the clock is behind that
    /// record's date. The new record is dated no earlier than <paramref name="notBeforeMs"/> (Unix milliseconds).
    /// With a <paramref name="step"/>, the sequence number grows by only that much, so that the record loses to any
    /// later version that the signer has not seen.
    /// </summary>
    public Record CreatePermanent(
        RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, Record? current, Instant now,
        long notBeforeMs = 0, uint? step = null) =>
        RecordEnvelopeCodec.Write(
            signer, network, kind, subject, body,
            (current?.Seq ?? 0) + step ?? Math.Max(sequence.Next(now.UnixMs), (current?.Seq ?? 0) + 1),
            Math.Max(now.UnixMs, Math.Max(notBeforeMs, current?.IssuedMs ?? 0)), GossipRecordSet.GetMaxTtlMs(kind));

    /// <summary>Signs records that replace no others, such as those of commits.</summary>
    public IReadOnlyList<Record> CreateAll(IReadOnlyList<UnsignedRecord> drafts, Instant now) =>
        drafts.Count == 0 ? [] : UnsignedRecord.SignAll(drafts, signer, network, sequence.Next(now.UnixMs), now.UnixMs);

    /// <summary>
    /// Extends the lifetime of a network rules record or catalogue entry by signing it again with the same key. An
    /// entry keeps its added and changed dates, and any unknown fields. The new lifetime starts at
    /// <paramref name="unixMs"/>, which must come from a clock that peers agree with. <paramref name="amended"/>
    /// replaces the body.
    /// </summary>
    public Record Renew(Record record, long unixMs, long clockSkewMs, IMessage? amended = null)
    {
        // The number grows by one a day, while a real change takes the clock in milliseconds. A key holder restored
        // from a backup therefore cannot undo later changes by renewing, even if its peers have missed them too.
        var days = Math.Max(1, unixMs / 86_400_000 - record.IssuedDay);
        var seq = record.Seq > (ulong)(unixMs + clockSkewMs) ? sequence.Next(unixMs) : record.Seq + (ulong)days;
        var body = amended is not null ? amended.ToByteString() : record.Kind == RecordKind.Entry
            ? CatalogueEntryCodec.WithDates(record) : ByteString.CopyFrom(record.Body);
        return RecordEnvelopeCodec.Write(
            signer, network, record.Kind, record.Subject, body, seq, unixMs, GossipRecordSet.GetMaxTtlMs(record.Kind));
    }

    /// <summary>
    /// Advances the sequence number past a record signed with this key that came from the network and is newer than any
    /// created locally.
    /// </summary>
    public void JumpAbove(Record record) => sequence.JumpAbove(record.Seq);
}
