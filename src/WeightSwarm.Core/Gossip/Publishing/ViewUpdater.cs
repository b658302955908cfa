using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Keeps the network view in sync with the record set.</summary>
internal sealed class ViewUpdater(RecordSet records, SwarmViewBuilder views, LivenessState liveness, Outbox outbox)
{
    /// <summary>Applies an accepted record, and removes any records that it invalidates.</summary>
    public void Accepted(Record record, Instant now)
    {
        views.Accepted(record, now);
        if (record.Kind == RecordKind.Charter) End(records.DropUnauthorised(), now);
        End(records.DropOldProposals(record), now);
    }

    /// <summary>Removes expired records.</summary>
    public void Expire(Instant now) => End(records.Expire(now), now);

    /// <summary>Removes the records outside the given buckets.</summary>
    public void Keep(KeptBuckets kept, Instant now) => End(records.Keep(kept), now);

    /// <summary>Handles a record's removal from the set.</summary>
    public void End(Record record, Instant now)
    {
        views.Ended(record, now);
        if (record.Kind == RecordKind.Observation)
            liveness.Unobserved(record.Author, new NodeId(RecordBodies.ModelOf(record)));
        outbox.Add(new CoreOutput.Forget(record));
    }

    private void End(IEnumerable<Record> ended, Instant now)
    {
        foreach (var record in ended) End(record, now);
    }
}
