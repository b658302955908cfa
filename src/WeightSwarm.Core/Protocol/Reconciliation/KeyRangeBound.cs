using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>The inclusive start or exclusive end of a range: a key, or the position after all items.</summary>
internal readonly record struct KeyRangeBound : IComparable<KeyRangeBound>
{
    private KeyRangeBound(RecordIndexItem key, bool isEnd) => (Key, IsEnd) = (key, isEnd);

    /// <summary>The bound that precedes all items.</summary>
    public static KeyRangeBound Start => default;

    /// <summary>The bound that follows all items.</summary>
    public static KeyRangeBound End { get; } = new(default, isEnd: true);

    /// <summary>The smallest key at or after the bound; undefined for <see cref="End"/>.</summary>
    public RecordIndexItem Key { get; }

    public bool IsEnd { get; }

    public static KeyRangeBound Before(RecordIndexItem key) => new(key, isEnd: false);

    /// <summary>
    /// Returns the bound with the shortest id prefix that is after <paramref name="left"/> and not after
    /// <paramref name="right"/>.
    /// </summary>
    /// <exception cref="ArgumentException">left is not before right.</exception>
    public static KeyRangeBound Between(RecordIndexItem left, RecordIndexItem right)
    {
        if (left.CompareTo(right) >= 0) throw new ArgumentException($"{left} is not before {right}", nameof(left));
        if (left.Day != right.Day) return Before(new RecordIndexItem(right.Day, default));
        Span<byte> a = stackalloc byte[Hash256.Size];
        Span<byte> b = stackalloc byte[Hash256.Size];
        left.Id.CopyTo(a);
        right.Id.CopyTo(b);
        b[(a.CommonPrefixLength(b) + 1)..].Clear();
        return Before(new RecordIndexItem(right.Day, new Hash256(b)));
    }

    public int CompareTo(KeyRangeBound other) =>
        IsEnd || other.IsEnd ? IsEnd.CompareTo(other.IsEnd) : Key.CompareTo(other.Key);
}
