using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>Unpredictable numbers derived from the nonce of a challenge.</summary>
internal static class NonceDerivedRandom
{
    /// <summary>
    /// Returns the first 64 bits of SHA-256(domain | nonce | model | model slice | number); integers are little-endian.
    /// </summary>
    public static ulong Compute(ReadOnlySpan<byte> domain, Nonce nonce, Hash256 model, int slice, int number)
    {
        Span<byte> bytes = stackalloc byte[domain.Length + Nonce.Size + Hash256.Size + 2 * sizeof(int)];
        domain.CopyTo(bytes);
        var rest = bytes[domain.Length..];
        nonce.ToArray().CopyTo(rest);
        model.CopyTo(rest[Nonce.Size..]);
        rest = rest[(Nonce.Size + Hash256.Size)..];
        BinaryPrimitives.WriteInt32LittleEndian(rest, slice);
        BinaryPrimitives.WriteInt32LittleEndian(rest[sizeof(int)..], number);
        return Hash256.Compute(bytes).Prefix;
    }
}
