using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Gives out sequence numbers: increasing, also across restarts, unless rewound.</summary>
public interface ISequence
{
    /// <summary>The largest number that may have been used.</summary>
    ulong Last { get; }

    /// <summary>The next number, at least <paramref name="unixMs"/>; kept on disk before it is answered.</summary>
    ulong Next(long unixMs);

    /// <summary>Makes sure that the next number is larger than <paramref name="seq"/>.</summary>
    void JumpAbove(ulong seq);

    /// <summary>Durably lowers <see cref="Last"/> after a wrong clock pushed it beyond what peers accept.</summary>
    void RewindTo(ulong seq);
}

/// <summary>Makes the records of one key for one network.</summary>
public sealed class RecordAuthor(ISigner signer, NetworkId network, ISequence sequence)
{
    /// <summary>The id of the key.</summary>
    public NodeId Id { get; } = NodeId.Of(signer.PublicKey);

    /// <summary>A new record, signed, with the next number.</summary>
    /// <param name="kind">What it says.</param>
    /// <param name="subject">What it is about.</param>
    /// <param name="body">The message that the kind names.</param>
    /// <param name="ttlMs">How long it lives.</param>
    /// <param name="now">The time that it bears.</param>
    /// <param name="clockTrusted">False: the number owes nothing to the clock. One of the year 2038 would be refused
    /// until then, long after the clock was mended.</param>
    public Record Make(
        RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, long ttlMs, Instant now, bool clockTrusted = true)
    {
        var seq = sequence.Next(clockTrusted ? now.UnixMs : 0);
        return EnvelopeCodec.Write(signer, network, kind, subject, body, seq, now.UnixMs, ttlMs);
    }

    /// <summary>The words of an earlier record of this key, with the next number and the time of now.</summary>
    /// <param name="record">What is said again: kind, subject, body and how long it lives.</param>
    /// <param name="now">The time that the new one bears.</param>
    /// <param name="clockTrusted">As for <see cref="Make"/>.</param>
    public Record Again(Record record, Instant now, bool clockTrusted = true)
    {
        var seq = sequence.Next(clockTrusted ? now.UnixMs : 0);
        return EnvelopeCodec.Write(
            signer, network, record.Kind, record.Subject, ByteString.CopyFrom(record.Body), seq, now.UnixMs,
            record.TtlMs);
    }

    /// <summary>Signs a charter or entry that replaces <paramref name="current"/> even if the clock is behind
    /// it, dated no earlier than <paramref name="notBeforeMs"/> (Unix milliseconds).</summary>
    public Record MakePermanent(
        RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, Record? current, Instant now,
        long notBeforeMs = 0) =>
        EnvelopeCodec.Write(
            signer, network, kind, subject, body, Math.Max(sequence.Next(now.UnixMs), (current?.Seq ?? 0) + 1),
            Math.Max(now.UnixMs, Math.Max(notBeforeMs, current?.IssuedMs ?? 0)), RecordSet.CatalogueTtlMs);

    /// <summary>Signs a charter or entry again with a new lease, keeping its dates and unknown fields.</summary>
    /// <param name="record">A record of this key.</param>
    /// <param name="unixMs">The start of the lease, from a clock that peers confirm.</param>
    /// <param name="clockSkewMs">The allowed clock skew.</param>
    public Record Renew(Record record, long unixMs, long clockSkewMs)
    {
        // The number grows by one a day, while a real change takes the clock in milliseconds. A key holder restored
        // from a backup therefore cannot undo later changes by renewing, even if its peers have missed them too.
        var days = Math.Max(1, unixMs / 86_400_000 - record.IssuedDay);
        var seq = record.Seq > (ulong)(unixMs + clockSkewMs) ? sequence.Next(unixMs) : record.Seq + (ulong)days;
        var body = record.Kind == RecordKind.Entry ? EntryBodies.WithDates(record) : ByteString.CopyFrom(record.Body);
        return EnvelopeCodec.Write(
            signer, network, record.Kind, record.Subject, body, seq, unixMs, RecordSet.CatalogueTtlMs);
    }

    /// <summary>A record of this key, newer than any that was made here, came back from the network: number above
    /// it.</summary>
    public void JumpAbove(Record record) => sequence.JumpAbove(record.Seq);
}
