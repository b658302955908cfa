using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The reconciliation indexes of a record set. An unsharded node compares all records in one session. A sharded node
/// compares the global records and then each bucket. An unsharded node builds those scoped indexes only when a sharded
/// peer asks for them.
/// </summary>
internal sealed class RecordIndexes(RecordTable table)
{
    private ScopedIndexes? _scopes;
    private bool _isSharded;

    /// <summary>The index compared with every peer: all records, or the global ones when sharded.</summary>
    public RecordIndex Main { get; private set; } = new();

    /// <summary>All records, as an old daemon keeps them.</summary>
    public LeasedIndex LeasedAll { get; } = new(table, static _ => true);

    /// <summary>The global records, as an old daemon keeps them.</summary>
    public LeasedIndex LeasedGlobal { get; } = new(table, static r => Bucket.Compute(r, Bucket.MaxBits) == Bucket.None);

    /// <summary>Enters sharded mode with 2^<paramref name="bits"/> buckets.</summary>
    public void Shard(int bits)
    {
        BuildScopes(bits);
        (_isSharded, Main) = (true, _scopes!.Global);
    }

    /// <summary>Leaves sharded mode.</summary>
    public void Unshard()
    {
        (_isSharded, _scopes, Main) = (false, null, new RecordIndex());
        foreach (var record in table.All) Main.Add(new IndexItem(record.IssuedDay, record.Id));
    }

    public RecordIndex GetGlobal(int bits) => GetScopes(bits).Global;

    public RecordIndex GetBucket(int bucket, int bits) => GetScopes(bits).GetBucket(bucket);

    /// <summary>Drops the indexes of unsubscribed buckets.</summary>
    public void Trim(BucketFilter kept) => _scopes?.Trim(kept);

    /// <summary>Drops the scoped indexes of an unsharded node once no peer uses them.</summary>
    public void ForgetScopes()
    {
        if (!_isSharded) _scopes = null;
    }

    public void Add(Record record)
    {
        if (!_isSharded) Main.Add(new IndexItem(record.IssuedDay, record.Id));
        _scopes?.Add(record);
        LeasedAll.Add(record);
        LeasedGlobal.Add(record);
    }

    public void Remove(Record record)
    {
        if (!_isSharded) Main.Remove(new IndexItem(record.IssuedDay, record.Id));
        _scopes?.Remove(record);
        LeasedAll.Remove(record);
        LeasedGlobal.Remove(record);
    }

    private ScopedIndexes GetScopes(int bits)
    {
        if (_scopes is null) BuildScopes(bits);
        return _scopes!;
    }

    private void BuildScopes(int bits)
    {
        _scopes = new ScopedIndexes(bits);
        foreach (var record in table.All) _scopes.Add(record);
    }
}
