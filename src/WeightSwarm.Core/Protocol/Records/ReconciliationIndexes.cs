using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The indexes used to find out which gossip records differ between this node and a peer. A node that follows the whole
/// catalogue compares all records in one session. A node that follows only some buckets first compares the
/// records that belong to no bucket, and then each bucket. The first kind of node builds per-bucket indexes only when a
/// peer asks for them.
/// </summary>
internal sealed class ReconciliationIndexes(RecordTable table)
{
    private readonly UnexpiredRecordIndex _leasedAll = new(table, static _ => true);
    private readonly UnexpiredRecordIndex _leasedGlobal = new(table, IsGlobal);
    private readonly UnexpiredRecordIndex _keptAll = new(table, static _ => true);
    private readonly UnexpiredRecordIndex _keptGlobal = new(table, IsGlobal);
    private BucketRecordIndexes? _scopes;
    private bool _isSharded;

    /// <summary>The record index reconciled with every peer. In sharded mode it excludes per-bucket records.</summary>
    public RecordReconciliationIndex Main { get; private set; } = new();

    /// <summary>Returns the records to reconcile with a daemon before 0.6.</summary>
    /// <param name="isGlobal">Whether to omit the records of buckets.</param>
    /// <param name="keepsCatalogue">False for version 0.1, which drops permanent records when their lease ends.</param>
    /// <param name="cutoffMs">The Unix time by which a lease counts as ended.</param>
    public RecordReconciliationIndex GetForOlderPeer(bool isGlobal, bool keepsCatalogue, long cutoffMs) =>
        keepsCatalogue
            ? (isGlobal ? _keptGlobal : _keptAll).Get(long.MinValue)
            : (isGlobal ? _leasedGlobal : _leasedAll).Get(cutoffMs);

    /// <summary>Enters sharded mode, splitting the catalogue into 2^<paramref name="bits"/> buckets.</summary>
    public void Shard(int bits)
    {
        _scopes = BuildScopes(bits);
        (_isSharded, Main) = (true, _scopes.Global);
    }

    public void Unshard()
    {
        (_isSharded, _scopes, Main) = (false, null, new RecordReconciliationIndex());
        foreach (var record in table.All) Main.Add(record.IndexItem);
    }

    public RecordReconciliationIndex GetGlobal(int bits) => GetScopes(bits).Global;

    public RecordReconciliationIndex GetBucket(int bucket, int bits) => GetScopes(bits).GetBucket(bucket);

    /// <summary>Drops the indexes of buckets that this node no longer subscribes to.</summary>
    public void Trim(SubscribedRecordFilter kept) => _scopes?.Trim(kept);

    /// <summary>Frees the per-bucket indexes, unless this node is in sharded mode and needs them itself.</summary>
    public void ForgetScopes()
    {
        if (!_isSharded) _scopes = null;
    }

    public void Add(Record record)
    {
        if (!_isSharded) Main.Add(record.IndexItem);
        _scopes?.Add(record);
        _leasedAll.Add(record);
        _leasedGlobal.Add(record);
        _keptAll.Add(record);
        _keptGlobal.Add(record);
    }

    public void Remove(Record record)
    {
        if (!_isSharded) Main.Remove(record.IndexItem);
        _scopes?.Remove(record);
        _leasedAll.Remove(record);
        _leasedGlobal.Remove(record);
        _keptAll.Remove(record);
        _keptGlobal.Remove(record);
    }

    private static bool IsGlobal(Record record) =>
        CatalogueBucket.Compute(record, CatalogueBucket.MaxBits) == CatalogueBucket.None;

    private BucketRecordIndexes GetScopes(int bits) => _scopes ??= BuildScopes(bits);

    private BucketRecordIndexes BuildScopes(int bits)
    {
        var scopes = new BucketRecordIndexes(bits);
        foreach (var record in table.All) scopes.Add(record);
        return scopes;
    }
}

/// <summary>One reconciliation index per bucket, and one for the records that are in no bucket.</summary>
internal sealed class BucketRecordIndexes(int bits)
{
    private readonly SortedDictionary<int, RecordReconciliationIndex> _buckets = [];

    public RecordReconciliationIndex Global { get; } = new();

    public void Add(Record record) => GetIndex(record).Add(record.IndexItem);

    public void Remove(Record record) => GetIndex(record).Remove(record.IndexItem);

    public RecordReconciliationIndex GetBucket(int bucket) => _buckets.GetOrAdd(bucket);

    /// <summary>Drops the indexes of empty buckets that this node does not subscribe to.</summary>
    public void Trim(SubscribedRecordFilter filter) =>
        _buckets.RemoveWhere((bucket, index) => index.Count == 0 && !filter.Has(bucket));

    private RecordReconciliationIndex GetIndex(Record record)
    {
        var bucket = CatalogueBucket.Compute(record, bits);
        return bucket == CatalogueBucket.None ? Global : GetBucket(bucket);
    }
}
