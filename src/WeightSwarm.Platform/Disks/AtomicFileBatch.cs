using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>
/// Replaces files in one existing folder with the guarantee of <see cref="AtomicFile"/>, but with few flushes. A file
/// gets its name only after its contents are durable. Disposing discards what was not committed. Not thread-safe.
/// </summary>
/// <remarks>Every method can throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.</remarks>
public sealed class AtomicFileBatch(string folder) : IDisposable
{
    // Flushing a volume also waits for everything else that is being written to it, so it must save enough.
    private const int MinFilesForVolumeFlush = 16;
    private const long MaxDirtyBytes = 512 << 20;

    private readonly Queue<(string Temporary, string Path)> _pending = [];
    private bool? _canDeferFlush;

    /// <summary>Writes a file under a temporary name.</summary>
    public void Add(string name, byte[] bytes, UnixFileMode mode)
    {
        var path = Path.Combine(folder, name);
        // FUSE ignores syncfs(2), and a network share reports a failed write only to the handle that made it.
        _canDeferFlush ??= MountEntry.Find(folder)?.Type is "ext4" or "xfs" or "btrfs";
        var flush = !_canDeferFlush.Value;
        var temporary = Disk.Access(path, DiskAccess.Write, () => AtomicFile.WriteTemporary(path, bytes, mode, flush));
        _pending.Enqueue((temporary, path));
    }

    /// <summary>Gives the added files their names, in order. They are durable on return.</summary>
    public void Commit()
    {
        if (_pending.Count == 0) return;
        if (_canDeferFlush == true) Disk.Access(folder, DiskAccess.Write, FlushContents);
        while (_pending.TryPeek(out var file))
        {
            Disk.Access(file.Path, DiskAccess.Write, () => File.Move(file.Temporary, file.Path, overwrite: true));
            _pending.Dequeue();
        }
        Disk.Access(folder, DiskAccess.Write, () => FileFlusher.FlushFolder(folder));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            while (_pending.TryDequeue(out var file)) DiskFiles.DeleteFile(file.Temporary);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The error that ended the batch matters more, and temporary files may be deleted at any later time.
        }
    }

    private void FlushContents()
    {
        var files = _pending.Select(file => file.Temporary).ToList();
        if (files.Count >= MinFilesForVolumeFlush && FileFlusher.ReadDirtyBytes() <= MaxDirtyBytes)
        {
            FileFlusher.FlushVolume(folder, files);
            return;
        }
        // The first flush then commits the journal for all of them.
        foreach (var file in files) FileFlusher.StartWriteBack(file);
        foreach (var file in files) FileFlusher.FlushFile(file);
    }
}
