using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Moves;

/// <summary>Copies slices from one folder of a model to another, which may have a different file layout.</summary>
/// <param name="source">Only read.</param>
/// <param name="target">Its pieces are overwritten only with verified data.</param>
/// <param name="writeLock">Held during each write.</param>
/// <param name="isWanted">Checked before each piece, and under the lock before each write.</param>
internal sealed class SliceCopier(
    StoredModel source, StoredModel target, Lock writeLock, Func<bool> isWanted)
{
    private readonly byte[] _buffer = new byte[source.Content.Metainfo.PieceLength];

    /// <summary>
    /// Copies and fsyncs the pieces of a slice that the target folder lacks. Returns false if some are missing from the
    /// source folder too.
    /// </summary>
    /// <exception cref="IOException">The target cannot be written, or the piece hashes cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Write access is denied.</exception>
    /// <exception cref="OperationCanceledException">The copy is no longer wanted.</exception>
    public bool Copy(int slice)
    {
        var metainfo = source.Content.Metainfo.WithHashes();
        var (from, to) = (source.Folder, target.Folder);
        var (isStarted, isComplete) = (Use(target, () => ModelFolderInspector.CountDataBytes(target, slice)) > 0, true);
        var (first, count) = source.Content.Entry.GetPieceRange(slice);
        for (var piece = first; piece < first + count; piece++)
        {
            ThrowIfUnwanted();
            var bytes = _buffer.AsMemory(0, (int)metainfo.GetPieceBytes(piece));
            if (isStarted && Use(target, () => to.TryRead(metainfo, piece, bytes))) continue;
            if (Use(source, () => from.TryRead(metainfo, piece, bytes))) WriteIfWanted(piece, bytes);
            else isComplete = false;
        }
        if (isComplete)
            target.Disk.Run(
                () => SliceFileMapper.Sync(target, slice), Disk.BackgroundSeconds);
        return isComplete;
    }

    /// <summary>Reads a slice of the target from its disk, and returns the first bad piece; null if intact.</summary>
    /// <exception cref="OperationCanceledException">The copy is no longer wanted.</exception>
    public BadPiece? VerifyTarget(int slice, IScrubReader reader)
    {
        var verifier = SliceVerifier.Resume(target, slice, cursor: null, reader, nowMs: 0);
        while (!verifier.IsDone)
        {
            ThrowIfUnwanted();
            if (Use(target, verifier.VerifyNextPiece).Bad is { } bad) return bad;
        }
        return null;
    }

    private static T Use<T>(StoredModel folder, Func<T> operation) => folder.Disk.Run(
        () => DiskReaderThread.RunAtPriority(ScrubSyscalls.LowestBestEffort, operation),
        Disk.SlowSeconds);

    // The replica loop takes this lock too, so it must not be held by a thread that hangs.
    private void WriteIfWanted(int piece, ReadOnlyMemory<byte> bytes)
    {
        lock (writeLock)
        {
            ThrowIfUnwanted();
            target.Disk.Run(() => Write(piece, bytes.Span), Disk.SlowSeconds);
        }
    }

    private void Write(int piece, ReadOnlySpan<byte> bytes)
    {
        var file = target.Files.GetFile(piece);
        var (path, offset) = target.Folder.Locate(piece);
        // Creating the parents of an unmounted folder would fill the disk underneath it.
        if (!DiskFiles.FolderExists(target.Key.Folder)) throw new IOException($"{target.Key.Folder} is missing");
        DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
        DiskFiles.TryMakeWritable(path);
        using var handle = DiskFiles.Open(path, FileMode.OpenOrCreate, FileAccess.Write);
        SparseFiles.Extend(handle, file.Bytes);
        RandomAccess.Write(handle, bytes, offset);
    }

    private void ThrowIfUnwanted()
    {
        if (!isWanted()) throw new OperationCanceledException();
    }
}
