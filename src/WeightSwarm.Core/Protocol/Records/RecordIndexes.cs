using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The indexes by which a set of records is compared with those of other nodes. A node that keeps all records compares
/// them all at once; one that keeps some buckets only compares the records that go to everybody, and then those of each
/// bucket. A node that keeps all makes the indexes of the latter kind when such a node asks for them.
/// </summary>
internal sealed class RecordIndexes(RecordTable table)
{
    private ScopedIndexes? _scopes;
    private bool _isParted;

    /// <summary>What is compared with everybody.</summary>
    public RecordIndex Main { get; private set; } = new();

    /// <summary>All records, as an old daemon keeps them.</summary>
    public LeasedIndex LeasedAll { get; } = new(table, static _ => true);

    /// <summary>The records of no bucket, as an old daemon keeps them.</summary>
    public LeasedIndex LeasedGlobal { get; } = new(table, static r => Bucket.Of(r, Bucket.MaxBits) == Bucket.None);

    /// <summary>From now on the node keeps some buckets only.</summary>
    /// <param name="bits">There are 2^bits buckets.</param>
    public void Part(int bits)
    {
        BuildScopes(bits);
        (_isParted, Main) = (true, _scopes!.Global);
    }

    /// <summary>From now on the node keeps all records.</summary>
    public void Join()
    {
        (_isParted, _scopes, Main) = (false, null, new RecordIndex());
        foreach (var record in table.All) Main.Add(new IndexItem(record.IssuedDay, record.Id));
    }

    /// <summary>The records that go to everybody.</summary>
    public RecordIndex Global(int bits) => ScopesFor(bits).Global;

    /// <summary>The records of one bucket.</summary>
    public RecordIndex OfBucket(int bucket, int bits) => ScopesFor(bits).OfBucket(bucket);

    /// <summary>Lets go of the indexes of buckets that are no longer kept.</summary>
    public void Trim(KeptBuckets kept) => _scopes?.Trim(kept);

    /// <summary>Nobody asks by bucket any more: a node that keeps all records needs no indexes for that.</summary>
    public void ForgetScopes()
    {
        if (!_isParted) _scopes = null;
    }

    public void Add(Record record)
    {
        if (!_isParted) Main.Add(new IndexItem(record.IssuedDay, record.Id));
        _scopes?.Add(record);
        LeasedAll.Add(record);
        LeasedGlobal.Add(record);
    }

    public void Remove(Record record)
    {
        if (!_isParted) Main.Remove(new IndexItem(record.IssuedDay, record.Id));
        _scopes?.Remove(record);
        LeasedAll.Remove(record);
        LeasedGlobal.Remove(record);
    }

    private ScopedIndexes ScopesFor(int bits)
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
