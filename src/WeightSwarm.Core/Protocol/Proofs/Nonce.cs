using System.Buffers.Binary;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>A 16-byte value, stored big-endian, that makes a challenge unique.</summary>
public readonly record struct Nonce(UInt128 Value)
{
    /// <summary>Length in bytes.</summary>
    public const int Size = 16;

    private static ReadOnlySpan<byte> Domain => "weightswarm/nonce/1\0"u8;

    /// <summary>Returns the 16 bytes.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);
        return bytes;
    }

    /// <summary>Reads a nonce; returns false unless there are exactly 16 bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out Nonce nonce)
    {
        nonce = bytes.Length == Size ? new Nonce(BinaryPrimitives.ReadUInt128BigEndian(bytes)) : default;
        return bytes.Length == Size;
    }

    /// <summary>
    /// Derives the nonce for a proof-of-possession challenge. It is the truncated SHA-256 of a secret, the attempt
    /// number, the model slice and the challenged node's id.
    /// </summary>
    public static Nonce Derive(ReadOnlySpan<byte> secret, long attempt, Hash256 model, int slice, NodeId holder)
    {
        var numbers = new byte[sizeof(long) + sizeof(int)];
        BinaryPrimitives.WriteInt64LittleEndian(numbers, attempt);
        BinaryPrimitives.WriteInt32LittleEndian(numbers.AsSpan(sizeof(long)), slice);
        byte[] bytes = [.. Domain, .. secret, .. numbers, .. model.ToArray(), .. holder.Hash.ToArray()];
        return new Nonce(Hash256.Compute(bytes).High);
    }

    /// <summary>
    /// Returns an unpredictable number in [0, <paramref name="bound"/>), scaled from the first 64 bits of
    /// SHA-256(domain | nonce | model | model slice | draw). Integers are little-endian.
    /// </summary>
    internal long Draw(ReadOnlySpan<byte> domain, Hash256 model, int slice, int draw, long bound)
    {
        var numbers = new byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(numbers, slice);
        BinaryPrimitives.WriteInt32LittleEndian(numbers.AsSpan(sizeof(int)), draw);
        var hash = Hash256.Compute([.. domain, .. ToArray(), .. model.ToArray(), .. numbers]);
        return (long)Math.BigMul(hash.Prefix, (ulong)bound, out _);
    }
}
