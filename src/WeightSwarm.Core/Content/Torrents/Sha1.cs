using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// SHA-1, which BEP 3 requires for v1 pieces and info-hashes. Nothing relies on it alone: every model also has SHA-256
/// hashes.
/// </summary>
public static class Sha1
{
    /// <summary>Length in bytes.</summary>
    public const int Size = 20;

    /// <summary>Computes the 20-byte SHA-1 of the data.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "BEP 3 prescribes SHA-1")]
    public static byte[] Compute(ReadOnlySpan<byte> data) => SHA1.HashData(data);

    /// <summary>Computes the SHA-1 of the concatenation of three buffers, without copying them.</summary>
    public static byte[] Compute(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
        hash.AppendData(head);
        hash.AppendData(body);
        hash.AppendData(tail);
        return hash.GetHashAndReset();
    }
}
