using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>
/// Replaces files in one existing folder with the guarantee of <see cref="AtomicFile"/>, but with few flushes. A file
/// gets its name only after its contents are durable. Disposing discards what was not committed. Not thread-safe.
/// </summary>
/// <remarks>Every method can throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.</remarks>
public sealed class AtomicFileBatch(string folder) : IDisposable
{
    private readonly Queue<(string Temporary, string Path)> _pending = [];
    private bool? _canDeferFlush;

    /// <summary>Writes a file under a temporary name.</summary>
    public void Add(string name, byte[] bytes, UnixFileMode mode)
    {
        var path = Path.Combine(folder, name);
        _canDeferFlush ??= Disk.Access(folder, DiskAccess.Metadata, () => FileFlusher.CanFlushVolume(folder));
        var flush = !_canDeferFlush.Value;
        var temporary = Disk.Access(path, DiskAccess.Write, () => AtomicFile.WriteTemporary(path, bytes, mode, flush));
        _pending.Enqueue((temporary, path));
    }

    /// <summary>Gives the added files their names, in order. They are durable on return.</summary>
    public void Commit()
    {
        if (_pending.Count == 0) return;
        if (_canDeferFlush == true) DiskFiles.FlushAll([.. _pending.Select(file => file.Temporary)], folders: []);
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
}
