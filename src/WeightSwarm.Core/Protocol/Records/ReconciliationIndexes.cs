using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The reconciliation indexes of a record set. An unsharded node compares all records in one session. A sharded node
/// compares the records that belong to no catalogue shard (bucket), and then each shard. An unsharded node builds those
/// partial indexes only when a sharded peer asks for them.
/// </summary>
internal sealed class ReconciliationIndexes(RecordTable table)
{
    private CatalogueShardRecordIndexes? _scopes;
    private bool _isSharded;

    /// <summary>The record index reconciled with every peer. In sharded mode it excludes per-shard records.</summary>
    public RecordReconciliationIndex Main { get; private set; } = new();

    /// <summary>All records except the expired network rules and catalogue entries that version 0.1 drops.</summary>
    public UnexpiredRecordIndex LeasedAll { get; } = new(table, static _ => true);

    /// <summary>The records in no catalogue shard, except the expired ones that version 0.1 daemons drop.</summary>
    public UnexpiredRecordIndex LeasedGlobal { get; } =
        new(table, static r => CatalogueShard.Compute(r, CatalogueShard.MaxBits) == CatalogueShard.None);

    /// <summary>Enters sharded mode, splitting the catalogue into 2^<paramref name="bits"/> shards.</summary>
    public void Shard(int bits)
    {
        BuildScopes(bits);
        (_isSharded, Main) = (true, _scopes!.Global);
    }

    public void Unshard()
    {
        (_isSharded, _scopes, Main) = (false, null, new RecordReconciliationIndex());
        foreach (var record in table.All) Main.Add(new RecordIndexItem(record.IssuedDay, record.Id));
    }

    public RecordReconciliationIndex GetGlobal(int bits) => GetScopes(bits).Global;

    public RecordReconciliationIndex GetBucket(int bucket, int bits) => GetScopes(bits).GetBucket(bucket);

    /// <summary>Drops the indexes of catalogue shards (buckets) that this node no longer subscribes to.</summary>
    public void Trim(SubscribedRecordFilter kept) => _scopes?.Trim(kept);

    /// <summary>Drops the partial indexes that an unsharded node built for sharded peers, once unused.</summary>
    public void ForgetScopes()
    {
        if (!_isSharded) _scopes = null;
    }

    public void Add(Record record)
    {
        if (!_isSharded) Main.Add(new RecordIndexItem(record.IssuedDay, record.Id));
        _scopes?.Add(record);
        LeasedAll.Add(record);
        LeasedGlobal.Add(record);
    }

    public void Remove(Record record)
    {
        if (!_isSharded) Main.Remove(new RecordIndexItem(record.IssuedDay, record.Id));
        _scopes?.Remove(record);
        LeasedAll.Remove(record);
        LeasedGlobal.Remove(record);
    }

    private CatalogueShardRecordIndexes GetScopes(int bits)
    {
        if (_scopes is null) BuildScopes(bits);
        return _scopes!;
    }

    private void BuildScopes(int bits)
    {
        _scopes = new CatalogueShardRecordIndexes(bits);
        foreach (var record in table.All) _scopes.Add(record);
    }
}
