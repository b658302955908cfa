using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The indexes used to find out which gossip records differ between this node and a peer.</summary>
internal sealed class ReconciliationIndexes(RecordTable table)
{
    private readonly UnexpiredRecordIndex _leased = new(table, static _ => true), _kept = new(table, static _ => true);

    public RecordReconciliationIndex Main { get; } = new();

    /// <summary>Returns the records to reconcile with a daemon before 0.6.</summary>
    /// <param name="keepsCatalogue">False for version 0.1, which drops permanent records when their lease ends.</param>
    /// <param name="cutoffMs">The Unix time by which a lease counts as ended.</param>
    public RecordReconciliationIndex GetForOlderPeer(bool keepsCatalogue, long cutoffMs) =>
        keepsCatalogue ? _kept.Get(long.MinValue) : _leased.Get(cutoffMs);

    public void Add(Record record)
    {
        Main.Add(record.IndexItem);
        _leased.Add(record);
        _kept.Add(record);
    }

    public void Remove(Record record)
    {
        Main.Remove(record.IndexItem);
        _leased.Remove(record);
        _kept.Remove(record);
    }
}
