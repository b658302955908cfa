using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Publishes this node's records: signs, stores and broadcasts them.</summary>
internal sealed class OwnRecordPublisher(
    RecordSigner signer, GossipRecordSet records, SwarmViewUpdater updater, GossipCoordinator gossip,
    ClockMonitor clocks, StateMachineClock clock)
{
    private bool TrustsClock => records.IsClockConfirmed || clocks.GetSuspectReason(clock.Now, records.Timings) is null;

    /// <summary>
    /// Publishes and returns a new record, replacing any with the same kind and subject. Its lifetime is extended if
    /// necessary, so that it does not expire before the record that it replaces.
    /// </summary>
    public Record Publish(RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, long ttlMs)
    {
        var record = signer.Create(
            kind, subject, body, Math.Max(ttlMs, GetRemainingLeaseMs(kind, subject)), clock.Now, TrustsClock);
        Publish(record);
        return record;
    }

    public void Publish(Record record)
    {
        if (records.OfferLocal(record, clock.Now) is not (AddRecordResult.Accepted or AddRecordResult.Equivocation))
            return;
        updater.OnNew(record, clock.Now);
        gossip.Publish(record, clock.Now);
    }

    /// <summary>
    /// Finds this node's record with exactly this body, and the time since it was signed or renewed. Returns null if
    /// there is none, or if its lease could end before the next renewal.
    /// </summary>
    public (Record Record, long AgeMs)? FindUnchanged(RecordKind kind, ReadOnlySpan<byte> subject, IMessage body)
    {
        if (Find(kind, subject) is not { } record || !record.Body.SequenceEqual(body.ToByteArray())) return null;
        var leftMs = records.FindRenewals(record).Append(record).Max(r => r.IssuedMs + r.TtlMs) - clock.Now.UnixMs;
        var ageMs = records.Timings.LeaseTtlMs - leftMs;
        return ageMs >= 0 && leftMs > records.Timings.LeaseRenewMs ? (record, ageMs) : null;
    }

    /// <summary>Republishes an earlier record's content with the current time.</summary>
    public void Republish(Record record) => Publish(signer.Reissue(record, clock.Now, TrustsClock));

    /// <inheritdoc cref="RecordSigner.JumpAbove"/>
    public void JumpAbove(Record record) => signer.JumpAbove(record);

    /// <summary>Finds this node's record of a kind about a subject (such as a model id), or null.</summary>
    public Record? Find(RecordKind kind, ReadOnlySpan<byte> subject) =>
        records.Find(RecordKey.Create(signer.Id, kind, subject));

    /// <summary>
    /// Returns the remaining lifetime of the record that is about to be replaced. The new record must live at least as
    /// long, or a peer that missed it could spread the old one again.
    /// </summary>
    private long GetRemainingLeaseMs(RecordKind kind, ReadOnlySpan<byte> subject) => Find(kind, subject) is { } old
        ? Math.Min(old.IssuedMs + old.TtlMs + 999 - clock.Now.UnixMs, records.Timings.LeaseTtlMs) : 0;
}
