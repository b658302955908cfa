using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Publishes this node's records: signs, stores and broadcasts them.</summary>
internal sealed class Publisher(
    RecordAuthor author, RecordSet records, ViewUpdater views, GossipState gossip, ClockWatch clocks, Outbox outbox,
    CoreTime time)
{
    private bool TrustsClock => records.IsClockConfirmed || clocks.WhySuspect(time.Now, records.Pace) is null;

    /// <summary>
    /// Publishes and returns a new record, replacing any with the same kind and subject. The lease is extended if the
    /// previous record's would end later.
    /// </summary>
    public Record Publish(RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, long ttlMs)
    {
        var record = author.Make(kind, subject, body, Math.Max(ttlMs, LeftMs(kind, subject)), time.Now, TrustsClock);
        Publish(record);
        return record;
    }

    /// <summary>Publishes a record that is already signed.</summary>
    public void Publish(Record record)
    {
        if (records.OfferLocal(record, time.Now) is not (Acceptance.Accepted or Acceptance.Equivocation)) return;
        outbox.Add(new CoreOutput.Persist(record));
        views.Accepted(record, time.Now);
        gossip.Spread(record, time.Now);
    }

    /// <summary>Republishes an earlier record's content with the current time.</summary>
    public void PublishAgain(Record record) => Publish(author.Again(record, time.Now, TrustsClock));

    /// <summary>
    /// Continues numbering above one of this node's records that came from the network and is newer than any here.
    /// </summary>
    public void JumpAbove(Record record) => author.JumpAbove(record);

    /// <summary>Finds this node's live record of a kind and subject; null if there is none.</summary>
    public Record? Find(RecordKind kind, ReadOnlySpan<byte> subject) =>
        records.Find(RecordKey.Of(author.Id, kind, subject));

    /// <summary>
    /// Returns the remaining lease of the record being replaced. If its replacement expired first, a node that still
    /// had the old record could reintroduce it to nodes that had dropped both.
    /// </summary>
    private long LeftMs(RecordKind kind, ReadOnlySpan<byte> subject) => Find(kind, subject) is { } old
        ? Math.Min(old.IssuedMs + old.TtlMs + 999 - time.Now.UnixMs, records.Pace.LeaseTtlMs) : 0;
}
