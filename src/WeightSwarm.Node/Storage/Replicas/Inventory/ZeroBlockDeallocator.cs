using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>
/// Restores the holes in sparse files that a copy tool such as <c>rsync -a</c> or <c>tar</c> has filled with zeros. A
/// block is deallocated only right after it was read as all zeros, so no file's contents ever change.
/// </summary>
internal static class ZeroBlockDeallocator
{
    private const int BlockBytes = 1 << 20;

    /// <summary>
    /// Deallocates a range's all-zero blocks, and returns the bytes freed. Skips a range unless it starts with zeros,
    /// or failed verification despite having no holes.
    /// </summary>
    /// <param name="disk">The donated folder.</param>
    /// <param name="range">Must belong to a slice that is not stored in this folder.</param>
    /// <param name="isKnownIncomplete">Whether the slice failed verification.</param>
    /// <param name="writeLock">Held while a block is read and punched, so that no writer comes in between.</param>
    /// <param name="isUnused">Called under the lock; false ends the work.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static long Punch(
        Disk disk, SliceFileRange range, bool isKnownIncomplete, Lock writeLock, Func<bool> isUnused)
    {
        // Another model may be writing to a file with other hard links.
        if (DiskFiles.ReadMetadata(range.Path) is not { Kind: FileKind.File, Links: 1 }) return 0;
        using var file = DiskFiles.Open(range.Path);
        var (buffer, freed) = (new byte[BlockBytes], 0L);
        // An interrupted download has holes of its own, and is not worth reading.
        var looksFilled = isKnownIncomplete && SparseFiles.FindHole(file, range.Start) >= range.End;
        for (var at = SparseFiles.FindData(file, range.Start); at < range.End;)
        {
            int read;
            lock (writeLock)
            {
                if (!isUnused()) break;
                // The replica loop takes this lock too, so it must not be held by a thread that hangs.
                var block = buffer.AsMemory(0, (int)Math.Min(BlockBytes, range.End - at));
                read = disk.Run(() => RandomAccess.Read(file, block.Span, at));
                var isZero = read > 0 && !buffer.AsSpan(0, read).ContainsAnyExcept((byte)0);
                looksFilled |= isZero;
                if (read == 0 || !looksFilled) break;
                if (isZero && !disk.Run(() => PunchBlock(range, at, read))) break;
                if (isZero) freed += read;
            }
            at = SparseFiles.FindData(file, at + read);
        }
        return freed;
    }

    private static bool PunchBlock(SliceFileRange range, long offset, int bytes)
    {
        DiskFiles.TryMakeWritable(range.Path);
        // A file's last disk block is freed only if the hole covers all of it. Ranges end at a multiple of the leaf
        // size unless the file does, so this never reaches another slice.
        var padding = offset + bytes == range.End ? -range.End & (PieceLength.LeafBytes - 1) : 0;
        return DiskFiles.PunchHole(range.Path, offset, bytes + padding);
    }
}
