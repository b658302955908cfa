using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>A 12-byte digest that two nodes compare to find out whether they have the same items in a range.</summary>
internal readonly record struct RangeFingerprint(ulong High, uint Low)
{
    public const int Size = 12;

    /// <summary>Reads a fingerprint; returns false unless there are exactly 12 bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RangeFingerprint fingerprint)
    {
        fingerprint = bytes.Length == Size ? Read(bytes) : default;
        return bytes.Length == Size;
    }

    public byte[] ToArray()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, High);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), Low);
        return bytes;
    }

    /// <summary>
    /// Computes the fingerprint of a range of records from their count and the sum of their ids. Collisions can be
    /// forged, so this is safe only among nodes that trust each other.
    /// </summary>
    internal static RangeFingerprint FromSum(UInt128 sum, long count, RangeFingerprintKey key)
    {
        var low = SplitMix64.Mix((ulong)sum ^ (ulong)key.Y);
        return new RangeFingerprint(SplitMix64.Mix(low + (ulong)(sum >> 64)), (uint)SplitMix64.Mix(low ^ (ulong)count));
    }

    internal static RangeFingerprint FromProduct(UInt128 product, long count)
    {
        Span<byte> input = stackalloc byte[24];
        BinaryPrimitives.WriteUInt128LittleEndian(input, product);
        BinaryPrimitives.WriteInt64LittleEndian(input[16..], count);
        Span<byte> digest = stackalloc byte[Hash256.Size];
        System.Security.Cryptography.SHA256.HashData(input, digest);
        return Read(digest);
    }

    private static RangeFingerprint Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]));
}

/// <summary>
/// Computes the fingerprint of a range of record ids, as a modular product. Keeps two independent running products so
/// that the CPU can overlap the multiplications.
/// </summary>
internal struct RangeFingerprintAccumulator(RangeFingerprintKey key) : IIndexRangeVisitor
{
    private readonly UInt128 _y = key.Y;
    private readonly UInt128 _z = key.Z;
    private UInt128 _even = UInt128.One;
    private UInt128 _odd = UInt128.One;

    public void Visit(ReadOnlySpan<RecordIndexItem> run)
    {
        UInt128 even = _even, odd = _odd;
        int i = 0;
        for (; i + 1 < run.Length; i += 2)
        {
            even = Mersenne127.Multiply(even, Factor(run[i].Id));
            odd = Mersenne127.Multiply(odd, Factor(run[i + 1].Id));
        }
        if (i < run.Length) even = Mersenne127.Multiply(even, Factor(run[i].Id));
        (_even, _odd) = (even, odd);
    }

    public readonly RangeFingerprint ToFingerprint(long count) =>
        RangeFingerprint.FromProduct(Mersenne127.Multiply(_even, _odd), count);

    private readonly UInt128 Factor(in Hash256 id)
    {
        UInt128 high = Mersenne127.Multiply(_y, Mersenne127.Reduce(id.High));
        return Mersenne127.Add(high, Mersenne127.Add(_z, Mersenne127.Reduce(id.Low)));
    }
}
