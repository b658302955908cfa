using System.Buffers.Binary;
using System.Security.Cryptography;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// A key that signs by hashing: fast, deterministic and not secret. The simulator tests how a core handles the result
/// of a signature check, not the cryptography.
/// </summary>
internal sealed class SimKey : ISigner, ISignatureVerifier
{
    public SimKey(ulong seed, int number)
    {
        Span<byte> name = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(name, seed);
        BinaryPrimitives.WriteInt32LittleEndian(name[8..], number);
        PublicKey = SHA256.HashData(name);
        Id = NodeId.FromPublicKey(PublicKey);
    }

    public byte[] PublicKey { get; }
    public NodeId Id { get; }

    public byte[] Sign(ReadOnlySpan<byte> data) => ComputeSignature(PublicKey, data);

    public bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) =>
        ComputeSignature(publicKey, data).AsSpan().SequenceEqual(signature);

    private static byte[] ComputeSignature(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data)
    {
        Span<byte> both = stackalloc byte[64];
        SHA256.HashData(key, both);
        SHA256.HashData(data, both[32..]);
        return SHA256.HashData(both);
    }
}
