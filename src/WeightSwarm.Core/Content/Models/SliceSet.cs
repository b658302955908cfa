using System.Numerics;

namespace WeightSwarm.Core.Content.Models;

/// <summary>An immutable set of one model's slice numbers, sent as a bitmap, least significant bit first.</summary>
public sealed class SliceSet : IEquatable<SliceSet>
{
    // Most sets fit in one byte. Sharing them spares a pass over thousands of models two cache misses for each.
    private static readonly SliceSet[] _small =
        [.. Enumerable.Range(0, 256).Select(bits => new SliceSet(bits == 0 ? [] : [(byte)bits]))];

    private readonly byte[] _bits;

    private SliceSet(byte[] bits) => _bits = bits;

    /// <summary>The empty set.</summary>
    public static SliceSet Empty => _small[0];

    /// <summary>Returns slices 0 to <paramref name="count"/> - 1.</summary>
    public static SliceSet All(int count) => Create(Enumerable.Range(0, count));

    /// <summary>Creates a set of the given slice numbers.</summary>
    public static SliceSet Create(IEnumerable<int> slices)
    {
        var bits = new List<byte>();
        foreach (var slice in slices)
        {
            while (bits.Count <= slice >> 3) bits.Add(0);
            bits[slice >> 3] |= (byte)(1 << (slice & 7));
        }
        return FromTrimmed([.. bits]);
    }

    /// <summary>Reads a bitmap, ignoring bits at or beyond <paramref name="slices"/> to bound the set's size.</summary>
    public static SliceSet FromBitmap(ReadOnlySpan<byte> bitmap, int slices)
    {
        var bits = bitmap[..Math.Min(bitmap.Length, (slices + 7) / 8)].ToArray();
        if (slices % 8 != 0 && bits.Length == slices / 8 + 1) bits[^1] &= (byte)((1 << slices % 8) - 1);
        return FromTrimmed(bits.AsSpan().TrimEnd((byte)0));
    }

    private static SliceSet FromTrimmed(ReadOnlySpan<byte> bits) =>
        bits.Length > 1 ? new SliceSet(bits.ToArray()) : _small[bits.IsEmpty ? 0 : bits[0]];

    /// <summary>Returns the bitmap without trailing zero bytes.</summary>
    public byte[] ToBitmap() => (byte[])_bits.Clone();

    /// <summary>Whether the slice is in the set.</summary>
    public bool Contains(int slice) => slice >> 3 < _bits.Length && (_bits[slice >> 3] >> (slice & 7) & 1) != 0;

    /// <summary>Number of slices in the set.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var bits in _bits) count += BitOperations.PopCount(bits);
            return count;
        }
    }

    /// <summary>Whether the set is empty.</summary>
    public bool IsEmpty => _bits.Length == 0;

    /// <summary>Returns a copy with one slice added.</summary>
    public SliceSet With(int slice) => Create(Slices.Append(slice));

    /// <summary>Returns a copy with one slice removed.</summary>
    public SliceSet Without(int slice) => Create(Slices.Where(s => s != slice));

    /// <summary>Returns the slices that are in either set.</summary>
    public SliceSet Union(SliceSet other) => other.IsEmpty ? this : Create(Slices.Concat(other.Slices));

    /// <summary>Returns the slices that are not in <paramref name="other"/>.</summary>
    public SliceSet Except(SliceSet other) =>
        IsEmpty || other.IsEmpty ? this : Create(Slices.Where(slice => !other.Contains(slice)));

    /// <summary>The slice numbers in ascending order.</summary>
    public IEnumerable<int> Slices => IsEmpty ? [] : Enumerate();

    private IEnumerable<int> Enumerate()
    {
        for (var slice = 0; slice < _bits.Length * 8; slice++)
            if (Contains(slice))
                yield return slice;
    }

    /// <inheritdoc/>
    public bool Equals(SliceSet? other) => other is not null && _bits.AsSpan().SequenceEqual(other._bits);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as SliceSet);

    /// <inheritdoc/>
    public override int GetHashCode() => Count;
}
