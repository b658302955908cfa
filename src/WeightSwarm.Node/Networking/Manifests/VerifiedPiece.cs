using System.Buffers;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>
/// A piece on disk with the verified hashes of its 16 KiB blocks. They let a slow reader check each block as it reads
/// it, without keeping the whole piece in memory.
/// </summary>
/// <param name="disk">The disk of the file.</param>
/// <param name="path">The file that contains the piece.</param>
/// <param name="start">The piece's offset in that file.</param>
/// <param name="leaves">The blocks' hashes, which the caller has checked against the piece's.</param>
public sealed class VerifiedPiece(Disk disk, string path, long start, byte[] leaves)
{
    /// <summary>The size of one read, a multiple of the block size.</summary>
    public const int ChunkBytes = 8 * PieceLength.LeafBytes;

    internal byte[] Leaves => leaves;

    /// <summary>
    /// Hashes a stored piece; null if it is absent, damaged or unreadable, or its disk hangs. Leaves its bytes at the
    /// start of <paramref name="copy"/>, if that is given. After a failure, the read may still be writing there.
    /// </summary>
    public static Task<VerifiedPiece?> OpenAsync(
        LocalPieceSource source, Metainfo metainfo, int piece, byte[]? copy = null)
    {
        var (path, start) = source.Locate(piece);
        return TryRunAsync(source.Disk, () =>
        {
            var bytes = (int)metainfo.GetPieceBytes(piece);
            var leaves = new byte[MerkleTree.CountLeaves(bytes) * Hash256.Size];
            var chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
            var isRead = true;
            for (var offset = 0; offset < bytes && isRead; offset += ChunkBytes)
            {
                var count = Math.Min(ChunkBytes, bytes - offset);
                var data = copy is null ? chunk.AsMemory(0, count) : copy.AsMemory(offset, count);
                isRead = TryRead(path, start + offset, data);
                MerkleTree.HashLeaves(data.Span, leaves.AsSpan(GetLeafOffset(offset)));
            }
            ArrayPool<byte>.Shared.Return(chunk);
            return isRead && PieceHashCheck.HasLeaves(metainfo, piece, leaves)
                ? new VerifiedPiece(source.Disk, path, start, leaves) : null;
        });
    }

    /// <summary>
    /// Fills a buffer with whole blocks, from a block's offset in the piece. False if they have changed, are unreadable
    /// or the disk hangs; the buffer must then not be used again, because the read may still be running.
    /// </summary>
    public Task<bool> TryReadAsync(int offset, Memory<byte> blocks) => TryRunAsync(
        disk,
        () => TryRead(path, start + offset, blocks)
            && leaves.AsSpan(GetLeafOffset(offset)).StartsWith(MerkleTree.HashLeaves(blocks.Span)));

    private static int GetLeafOffset(int offset) => offset / PieceLength.LeafBytes * Hash256.Size;

    private static bool TryRead(string path, long offset, Memory<byte> bytes)
    {
        // Opening a pipe would block.
        if (DiskFiles.ReadStamp(path) is not { Kind: FileKind.File }) return false;
        var isFilled = false;
        DiskFiles.Use(path, FileMode.Open, FileAccess.Read, file =>
        {
            isFilled = LocalPieceSource.TryFill(file, offset, bytes.Span);
        });
        return isFilled;
    }

    private static async Task<T?> TryRunAsync<T>(Disk disk, Func<T> read)
    {
        try
        {
            return await disk.RunAsync(read);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return default;
        }
    }
}
