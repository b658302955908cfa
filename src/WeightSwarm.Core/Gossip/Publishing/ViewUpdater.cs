using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Keeps the view of the network in step with the set of records, whoever wrote them.</summary>
internal sealed class ViewUpdater(RecordSet records, SwarmViewBuilder views, LivenessState liveness, Outbox outbox)
{
    /// <summary>The set has accepted a record; those that may not stand beside it end.</summary>
    public void Accepted(Record record, Instant now)
    {
        views.Accepted(record, now);
        if (record.Kind == RecordKind.Charter) End(records.DropUnauthorised(), now);
        End(records.DropOldProposals(record), now);
    }

    /// <summary>Ends what has outlived its lease.</summary>
    public void Expire(Instant now) => End(records.Expire(now), now);

    /// <summary>Ends what belongs to other buckets than these.</summary>
    public void Keep(KeptBuckets kept, Instant now) => End(records.Keep(kept), now);

    /// <summary>A record is no longer in the set.</summary>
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
