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
        var bytes = new byte[Domain.Length + secret.Length + sizeof(long) + sizeof(int) + 2 * Hash256.Size];
        var rest = bytes.AsSpan();
        Domain.CopyTo(rest);
        rest = rest[Domain.Length..];
        secret.CopyTo(rest);
        rest = rest[secret.Length..];
        BinaryPrimitives.WriteInt64LittleEndian(rest, attempt);
        BinaryPrimitives.WriteInt32LittleEndian(rest[sizeof(long)..], slice);
        rest = rest[(sizeof(long) + sizeof(int))..];
        model.CopyTo(rest);
        holder.Hash.CopyTo(rest[Hash256.Size..]);
        return new Nonce(Hash256.Compute(bytes).High);
    }
}
