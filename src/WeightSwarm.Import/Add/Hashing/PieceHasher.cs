using System.Security.Cryptography;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Computes the v1 and v2 hashes of a piece on one thread. The piece arrives block by block, so that both hashes
/// process each block while it is in the CPU cache.
/// </summary>
internal sealed class PieceHasher(long pieceLength) : IDisposable
{
    private static readonly byte[] _zeros = new byte[1 << 16];

    private readonly IncrementalHash _v1 = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
    private readonly IncrementalHash _leaf = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _leaves = new byte[pieceLength / PieceLength.LeafBytes * Hash256.Size];
    private int _bytes;
    private int _leafBytes;

    /// <summary>Hashes the next block: a whole number of 16 KiB Merkle leaves, except at the file's end.</summary>
    public void Add(ReadOnlySpan<byte> block)
    {
        _v1.AppendData(block);
        _bytes += block.Length;
        while (!block.IsEmpty)
        {
            var leaf = block[..Math.Min(PieceLength.LeafBytes, block.Length)];
            _leaf.AppendData(leaf);
            _leaf.GetHashAndReset(_leaves.AsSpan(_leafBytes));
            _leafBytes += Hash256.Size;
            block = block[leaf.Length..];
        }
    }

    /// <summary>
    /// Finishes the piece and returns its Merkle leaves, which are valid until the next block. Writes the 20-byte SHA-1
    /// to <paramref name="v1"/>, optionally padding the piece with zeros to its full length (BEP 47).
    /// </summary>
    public ReadOnlySpan<byte> Finish(bool padded, Span<byte> v1)
    {
        for (var pad = padded ? pieceLength - _bytes : 0; pad > 0; pad -= _zeros.Length)
            _v1.AppendData(_zeros.AsSpan(0, (int)Math.Min(pad, _zeros.Length)));
        _v1.GetHashAndReset(v1);
        var leaves = _leaves.AsSpan(0, _leafBytes);
        (_bytes, _leafBytes) = (0, 0);
        return leaves;
    }

    public void Dispose()
    {
        _v1.Dispose();
        _leaf.Dispose();
    }
}
