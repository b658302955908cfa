using System.Numerics;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// An immutable bitmap of how much of a model slice a node reports as downloaded and verified. Each bit, least
/// significant first, covers one part, normally a single torrent piece. In a slice of over <see cref="MaxParts"/>
/// pieces, a part is a run of consecutive pieces, and the last run may be shorter. Parts are kept small because pieces
/// arrive in any order, so large parts would hide progress.
/// </summary>
public sealed class SliceProgressMap : IEquatable<SliceProgressMap>
{
    /// <summary>Maximum number of bits in the map.</summary>
    public const int MaxParts = 1024;

    /// <summary>Maximum size of the bitmap.</summary>
    public const int MaxBytes = MaxParts / 8;

    private readonly byte[] _bits;

    private SliceProgressMap(byte[] bits) => _bits = bits;

    /// <summary>The empty map.</summary>
    public static SliceProgressMap Empty { get; } = new([]);

    /// <summary>Whether no bit is set.</summary>
    public bool IsEmpty => _bits.Length == 0;

    /// <summary>Number of bits that are set.</summary>
    public int Count => _bits.Sum(b => BitOperations.PopCount(b));

    /// <summary>Returns how many pieces each bit covers (at least one), given a model slice's piece count.</summary>
    public static int GetPiecesPerPart(int pieces) => (pieces - 1) / MaxParts + 1;

    /// <summary>Creates a map from one flag per piece. A bit is set if all the pieces that it covers are.</summary>
    public static SliceProgressMap FromPieces(ReadOnlySpan<bool> pieces)
    {
        var bits = new byte[MaxBytes];
        var perPart = GetPiecesPerPart(pieces.Length);
        for (int part = 0, at = 0; at < pieces.Length; part++, at += perPart)
            if (!pieces.Slice(at, Math.Min(perPart, pieces.Length - at)).Contains(false))
                bits[part >> 3] |= (byte)(1 << (part & 7));
        return FromBitmap(bits);
    }

    /// <summary>Reads a bitmap from the wire, dropping anything beyond <see cref="MaxBytes"/>.</summary>
    public static SliceProgressMap FromBitmap(ReadOnlySpan<byte> bitmap)
    {
        var used = bitmap[..Math.Min(bitmap.Length, MaxBytes)].TrimEnd((byte)0);
        return used.IsEmpty ? Empty : new SliceProgressMap(used.ToArray());
    }

    /// <summary>Returns the bitmap without trailing zero bytes.</summary>
    public byte[] ToArray() => (byte[])_bits.Clone();

    /// <summary>Whether a part's bit is set.</summary>
    public bool Contains(int part) => part >> 3 < _bits.Length && (_bits[part >> 3] >> (part & 7) & 1) != 0;

    /// <summary>Returns this map without the bits that are set in the other.</summary>
    public SliceProgressMap Except(SliceProgressMap others) =>
        Combine(others, (mine, theirs) => (byte)(mine & ~theirs));

    /// <summary>Returns the bitwise OR of two maps.</summary>
    public SliceProgressMap Union(SliceProgressMap others) => Combine(others, (mine, theirs) => (byte)(mine | theirs));

    /// <inheritdoc/>
    public bool Equals(SliceProgressMap? other) => other is not null && _bits.AsSpan().SequenceEqual(other._bits);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as SliceProgressMap);

    /// <inheritdoc/>
    public override int GetHashCode() => Count;

    private SliceProgressMap Combine(SliceProgressMap others, Func<byte, byte, byte> join)
    {
        var bits = new byte[Math.Max(_bits.Length, others._bits.Length)];
        for (var i = 0; i < bits.Length; i++)
            bits[i] = join(i < _bits.Length ? _bits[i] : (byte)0, i < others._bits.Length ? others._bits[i] : (byte)0);
        return FromBitmap(bits);
    }
}
