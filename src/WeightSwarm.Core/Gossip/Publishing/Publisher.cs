using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Everything that this node tells the network: makes a record of it, signs it, keeps it, and gives it to the
/// neighbours.</summary>
internal sealed class Publisher(
    RecordAuthor author, RecordSet records, ViewUpdater views, GossipState gossip, ClockWatch clocks, Outbox outbox,
    CoreTime time)
{
    private bool TrustsClock => records.IsClockConfirmed || clocks.WhySuspect(time.Now, records.Pace) is null;

    /// <summary>Publishes a new record; it takes the place of the one of the same kind and subject.</summary>
    /// <param name="kind">What it says.</param>
    /// <param name="subject">What it is about.</param>
    /// <param name="body">The message that the kind names.</param>
    /// <param name="ttlMs">How long it lives; longer, if the one before it would live longer.</param>
    /// <returns>The record.</returns>
    public Record Publish(RecordKind kind, ReadOnlySpan<byte> subject, IMessage body, long ttlMs)
    {
        var record = author.Make(kind, subject, body, Math.Max(ttlMs, LeftMs(kind, subject)), time.Now, TrustsClock);
        Publish(record);
        return record;
    }

    /// <summary>Publishes a record that is made already.</summary>
    public void Publish(Record record)
    {
        if (records.OfferLocal(record, time.Now) is not (Acceptance.Accepted or Acceptance.Equivocation)) return;
        outbox.Add(new CoreOutput.Persist(record));
        views.Accepted(record, time.Now);
        gossip.Spread(record, time.Now);
    }

    /// <summary>Publishes the words of an earlier record with the time of now.</summary>
    public void PublishAgain(Record record) => Publish(author.Again(record, time.Now, TrustsClock));

    /// <summary>A record of this node, newer than any that was made here, came from the network: the next ones are
    /// numbered above it.</summary>
    public void JumpAbove(Record record) => author.JumpAbove(record);

    /// <summary>This node's live record of a kind about a subject, or null.</summary>
    public Record? Find(RecordKind kind, ReadOnlySpan<byte> subject) =>
        records.Find(RecordKey.Of(author.Id, kind, subject));

    /// <summary>
    /// What is left of the lease of the record that the next one takes the place of. If that ended first, whoever still
    /// has the older one would bring it back to those who have forgotten both.
    /// </summary>
    private long LeftMs(RecordKind kind, ReadOnlySpan<byte> subject) => Find(kind, subject) is { } old
        ? Math.Min(old.IssuedMs + old.TtlMs + 999 - time.Now.UnixMs, records.Pace.LeaseTtlMs) : 0;
}
