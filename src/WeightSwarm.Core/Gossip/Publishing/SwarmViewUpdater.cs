using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Publishing;

/// <summary>Keeps the network view and the database in sync with the record set.</summary>
internal sealed class SwarmViewUpdater(
    GossipRecordSet records, SwarmViewBuilder views, LivenessState liveness, CoreOutbox outbox)
{
    /// <summary>Applies an accepted record to the network view, and removes any records that it invalidates.</summary>
    public void OnAccepted(Record record, Instant now)
    {
        views.OnAccepted(record, now);
        if (IsSelfObservation(record))
        {
            var hasStopped = RecordBodyCodec.ReadObservation(record).Stopped;
            liveness.SetStopped(record.Author, hasStopped ? now.MonotonicMs : null);
        }
        if (record.Kind == RecordKind.Charter) OnRemoved(records.DropUnauthorised(), now);
        OnRemoved(records.DropOldProposals(record), now);
    }

    /// <summary>Saves a record that is not in the database yet, and applies it.</summary>
    public void OnNew(Record record, Instant now)
    {
        outbox.Add(new CoreOutput.SaveRecordRequest(record));
        OnAccepted(record, now);
    }

    public void OnRemoved(Record record, Instant now)
    {
        views.OnExpired(record, now);
        if (IsSelfObservation(record)) liveness.SetStopped(record.Author, null);
        if (record.Kind == RecordKind.Observation)
            liveness.RemoveObservation(record.Author, new NodeId(RecordBodyCodec.GetModel(record)));
        outbox.Add(new CoreOutput.DeleteRecordRequest(record));
    }

    private static bool IsSelfObservation(Record record) =>
        record.Kind == RecordKind.Observation && RecordBodyCodec.GetModel(record) == record.Author.Hash;

    private void OnRemoved(IEnumerable<Record> removed, Instant now)
    {
        foreach (var record in removed) OnRemoved(record, now);
    }
}
