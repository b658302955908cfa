using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>A 12-byte digest that two nodes compare to find out whether they have the same items in a range.</summary>
internal readonly record struct RangeFingerprint
{
    public const int Size = 12;

    private readonly ulong _a;
    private readonly uint _b;

    private RangeFingerprint(ReadOnlySpan<byte> bytes)
    {
        _a = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        _b = BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]);
    }

    /// <summary>Reads a fingerprint; returns false unless there are exactly 12 bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RangeFingerprint fingerprint)
    {
        fingerprint = bytes.Length == Size ? new RangeFingerprint(bytes) : default;
        return bytes.Length == Size;
    }

    public byte[] ToArray()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, _a);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), _b);
        return bytes;
    }

    private RangeFingerprint(ulong a, uint b) => (_a, _b) = (a, b);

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
        return new RangeFingerprint(digest[..Size]);
    }
}
