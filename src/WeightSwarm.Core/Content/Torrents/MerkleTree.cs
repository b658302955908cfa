using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// BEP 52 Merkle trees. A leaf is the SHA-256 of 16 KiB of one file, the row of leaves is padded with zero hashes to a
/// power of two, and an inner node is the SHA-256 of its children. Rows are consecutive 32-byte hashes.
/// </summary>
public static class MerkleTree
{
    private const int Size = Hash256.Size;

    /// <summary>Returns the number of 16 KiB Merkle leaves in a file of the given size.</summary>
    public static long CountLeaves(long bytes) => PieceLength.CountPieces(bytes, PieceLength.LeafBytes);

    /// <summary>Returns the smallest k such that 2^k is at least <paramref name="count"/>.</summary>
    public static int GetHeight(long count)
    {
        var height = 0;
        while (1L << height < count) height++;
        return height;
    }

    /// <summary>Returns the number of Merkle tree levels between the 16 KiB leaves and the piece hashes.</summary>
    public static int GetPieceHeight(long pieceLength) => GetHeight(pieceLength / PieceLength.LeafBytes);

    /// <summary>Computes the root of a tree of the given height whose leaves are all zero hashes.</summary>
    public static Hash256 ComputePadHash(int height)
    {
        Hash256 pad = default;
        for (; height > 0; height--) pad = HashPair(pad, pad);
        return pad;
    }

    /// <summary>
    /// Computes the root of a row of hashes, padded with <paramref name="pad"/> to 2^<paramref name="height"/> entries.
    /// </summary>
    /// <exception cref="ArgumentException">The row is empty, not a multiple of 32 bytes, or too long for the
    /// height.</exception>
    public static Hash256 ComputeRoot(ReadOnlySpan<byte> row, int height, Hash256 pad)
    {
        if (row.IsEmpty || row.Length % Size != 0 || row.Length / Size > 1L << height)
            throw new ArgumentException(
                $"a Merkle tree row must have 1 to 2^{height} hashes of 32 bytes; this one has {row.Length} bytes",
                nameof(row));
        if (row.Length == Size && height == 0) return new Hash256(row);
        var work = new byte[row.Length + Size];
        row.CopyTo(work);
        var count = row.Length / Size;
        for (; height > 0; height--)
        {
            count = ReduceRow(work, count, pad);
            pad = HashPair(pad, pad);
        }
        return new Hash256(work.AsSpan(0, Size));
    }

    /// <summary>
    /// Computes a piece's BEP 52 hash from its leaf hashes, for a file that spans several pieces. The file's last piece
    /// may be short.
    /// </summary>
    public static Hash256 ComputePieceHash(ReadOnlySpan<byte> leaves, long pieceLength) =>
        ComputeRoot(leaves, GetPieceHeight(pieceLength), default);

    /// <summary>
    /// Writes the Merkle leaf hash of each 16 KiB block of the data to <paramref name="row"/>, and returns the number
    /// of bytes written.
    /// </summary>
    public static int HashLeaves(ReadOnlySpan<byte> data, Span<byte> row)
    {
        var written = 0;
        for (var at = 0; at < data.Length; at += PieceLength.LeafBytes, written += Size)
            HashLeaf(data.Slice(at, Math.Min(PieceLength.LeafBytes, data.Length - at))).CopyTo(row[written..]);
        return written;
    }

    /// <summary>Hashes each 16 KiB block of the data and returns these Merkle leaf hashes, concatenated.</summary>
    public static byte[] HashLeaves(ReadOnlySpan<byte> data)
    {
        var row = new byte[CountLeaves(data.Length) * Size];
        HashLeaves(data, row);
        return row;
    }

    /// <summary>Computes the Merkle root (BEP 52 "pieces root") of a single-piece file from its leaf hashes.</summary>
    public static Hash256 ComputeSmallFileRoot(ReadOnlySpan<byte> leaves) =>
        ComputeRoot(leaves, GetHeight(leaves.Length / Size), default);

    /// <summary>Computes the Merkle root (BEP 52 "pieces root") of a multi-piece file from its piece hashes.</summary>
    public static Hash256 ComputeLargeFileRoot(ReadOnlySpan<byte> pieceLayer, long pieceLength) =>
        ComputeRoot(pieceLayer, GetHeight(pieceLayer.Length / Size), ComputePadHash(GetPieceHeight(pieceLength)));

    /// <summary>Computes the leaf hash of up to 16 KiB of a file.</summary>
    public static Hash256 HashLeaf(ReadOnlySpan<byte> block)
    {
        if (block.Length is 0 or > PieceLength.LeafBytes)
            throw new ArgumentException(
                $"a Merkle leaf must cover 1 to {PieceLength.LeafBytes} bytes, not {block.Length}", nameof(block));
        return Hash256.Compute(block);
    }

    /// <summary>
    /// Returns the Merkle proof for one hash of a row: the sibling (uncle) hash at each level below the root, lowest
    /// first.
    /// </summary>
    public static ImmutableArray<Hash256> BuildProof(ReadOnlySpan<byte> row, int index, int height, Hash256 pad)
    {
        var count = row.Length / Size;
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, count);
        var work = new byte[row.Length + Size];
        row.CopyTo(work);
        var uncles = ImmutableArray.CreateBuilder<Hash256>(height);
        for (; height > 0; height--, index >>= 1)
        {
            var sibling = index ^ 1;
            uncles.Add(sibling < count ? new Hash256(work.AsSpan(sibling * Size, Size)) : pad);
            count = ReduceRow(work, count, pad);
            pad = HashPair(pad, pad);
        }
        return uncles.MoveToImmutable();
    }

    /// <summary>Whether a hash at the given index, combined with the uncle hashes, yields the root.</summary>
    public static bool VerifyProof(Hash256 hash, long index, IReadOnlyList<Hash256> uncles, Hash256 root)
    {
        if (index < 0 || uncles.Count > 62 || index >> uncles.Count != 0) return false;
        foreach (var uncle in uncles)
        {
            hash = (index & 1) == 0 ? HashPair(hash, uncle) : HashPair(uncle, hash);
            index >>= 1;
        }
        return hash == root;
    }

    /// <summary>Computes the SHA-256 of two concatenated hashes.</summary>
    public static Hash256 HashPair(Hash256 left, Hash256 right)
    {
        Span<byte> pair = stackalloc byte[2 * Size];
        left.CopyTo(pair);
        right.CopyTo(pair[Size..]);
        return Hash256.Compute(pair);
    }

    // Replaces the row with its parents in place. The buffer must have space for one extra hash.
    private static int ReduceRow(Span<byte> work, int count, Hash256 pad)
    {
        if (count % 2 == 1) pad.CopyTo(work[(count++ * Size)..]);
        for (var parent = 0; parent < count / 2; parent++)
            SHA256.HashData(work.Slice(2 * parent * Size, 2 * Size), work.Slice(parent * Size, Size));
        return count / 2;
    }
}
