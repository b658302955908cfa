namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// A node's records in reconciliation order, stored in a B+ tree with subtree counts. Add, remove, rank and select are
/// O(log n). A secure range fingerprint costs one or two multiplications per item; the forgeable one for simulations is
/// O(log n). Uses about 60 bytes per item. Not thread-safe.
/// </summary>
internal sealed class RecordReconciliationIndex
{
    private RecordIndexNode _root = new RecordIndexLeafNode();

    public long Count => _root.Count;

    /// <summary>Adds an item; returns false if it is already present.</summary>
    public bool Add(RecordIndexItem item)
    {
        RecordIndexNode? split = _root.Add(item, out bool added);
        if (split is not null) _root = new RecordIndexBranchNode(_root, split);
        return added;
    }

    /// <summary>Removes an item; returns false if it is not present.</summary>
    public bool Remove(RecordIndexItem item)
    {
        if (!_root.Remove(item)) return false;
        while (_root is RecordIndexBranchNode { OnlyChild: { } child }) _root = child;
        return true;
    }

    /// <summary>Returns the number of items before a bound: 0 to <see cref="Count"/>.</summary>
    public long Rank(KeyRangeBound bound) => bound.IsEnd ? Count : _root.Rank(bound.Key);

    /// <summary>Returns the item at a zero-based rank.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The rank is not in [0, Count).</exception>
    public RecordIndexItem GetAt(long rank)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(rank);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(rank, Count);
        return _root.GetAt(rank);
    }

    /// <summary>The fingerprint of the items with ranks in [<paramref name="from"/>, <paramref name="to"/>).</summary>
    /// <exception cref="ArgumentOutOfRangeException">The ranks are not ordered or not in [0, Count].</exception>
    public RangeFingerprint ComputeFingerprint(long from, long to, RangeFingerprintKey key)
    {
        if (key.IsTrusting) return RangeFingerprint.FromSum(Sum(from, to), to - from, key);
        var product = new RangeFingerprintAccumulator(key);
        Visit(from, to, ref product);
        return product.ToFingerprint(to - from);
    }

    private UInt128 Sum(long from, long to)
    {
        CheckRange(from, to);
        return from == 0 && to == Count ? _root.Sum : _root.SumRange(from, to);
    }

    /// <summary>Visits the items with ranks in [from, to), in order.</summary>
    internal void Visit<TVisitor>(long from, long to, ref TVisitor visitor) where TVisitor : struct, IIndexRangeVisitor
    {
        CheckRange(from, to);
        if (from < to) _root.Visit(from, to, ref visitor);
    }

    private void CheckRange(long from, long to)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(from);
        ArgumentOutOfRangeException.ThrowIfLessThan(to, from);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(to, Count);
    }
}
