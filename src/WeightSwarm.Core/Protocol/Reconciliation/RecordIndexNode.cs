namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>Visits a range of a <see cref="RecordReconciliationIndex"/> in order, one tree leaf at a time.</summary>
internal interface IIndexRangeVisitor
{
    void Visit(ReadOnlySpan<RecordIndexItem> run);
}

/// <summary>A node of the B+ tree behind <see cref="RecordReconciliationIndex"/>.</summary>
internal abstract class RecordIndexNode
{
    /// <summary>Number of items in this subtree.</summary>
    public abstract long Count { get; }

    /// <summary>The sum of the ids of this subtree, modulo 2^128.</summary>
    public UInt128 Sum { get; protected set; }

    /// <summary>The first item of this subtree, which must not be empty.</summary>
    public abstract RecordIndexItem First { get; }

    /// <summary>Whether this tree node is small enough to be merged with a sibling.</summary>
    public abstract bool IsSparse { get; }

    /// <summary>Adds an item; returns the new right half when this node had to be split.</summary>
    public abstract RecordIndexNode? Add(in RecordIndexItem item, out bool added);

    public abstract bool Remove(in RecordIndexItem item);

    /// <summary>The number of items before the key.</summary>
    public abstract long Rank(in RecordIndexItem key);

    public abstract RecordIndexItem GetAt(long rank);

    /// <summary>Visits the items at positions [from, to) of this subtree, in sort order.</summary>
    public abstract void Visit<TVisitor>(long from, long to, ref TVisitor visitor)
        where TVisitor : struct, IIndexRangeVisitor;

    /// <summary>Sums the record ids at positions [from, to) of this subtree, modulo 2^128.</summary>
    public abstract UInt128 SumRange(long from, long to);

    protected static UInt128 GetTerm(in RecordIndexItem item) => item.Id.High;

    /// <summary>Absorbs the right sibling's contents; returns false if they do not fit.</summary>
    public abstract bool TryMerge(RecordIndexNode right);
}
