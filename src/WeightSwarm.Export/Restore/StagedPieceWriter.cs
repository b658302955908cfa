using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Checks which pieces a restore's staging folder has, and writes pieces directly to its files.</summary>
internal sealed class StagedPieceWriter(
    RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report)
{
    private readonly Metainfo _metainfo = selection.Content.Metainfo;

    private string Root => Path.Combine(staging.Files, _metainfo.Name);

    /// <summary>Returns, for each piece of the model, whether the staging folder already has it intact.</summary>
    public async Task<bool[]> FindStagedAsync(CancellationToken cancellation)
    {
        if (staging.LoadVerified(_metainfo) is { } recorded) return recorded;
        var staged = new bool[_metainfo.Pieces];
        if (staging.GetAllocatedBytes() > 0) await Task.Run(() => HashStaged(staged, cancellation), cancellation);
        return staged;
    }

    /// <summary>Writes a piece, and returns its file.</summary>
    /// <exception cref="CommandException">The volume is full or faulty.</exception>
    public MetainfoFileEntry Write(int piece, ReadOnlySpan<byte> bytes)
    {
        var file = _metainfo.Files[_metainfo.GetFileIndex(piece)];
        using var target = Open(file);
        Write(file, target, (piece - file.FirstPiece) * _metainfo.PieceLength, bytes);
        return file;
    }

    /// <summary>Opens or creates a staged file for writing.</summary>
    /// <exception cref="CommandException">The volume is full or faulty.</exception>
    public SafeFileHandle Open(MetainfoFileEntry file)
    {
        var path = Path.Combine(Root, file.Path);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            throw CreateWriteError(file, e);
        }
    }

    /// <summary>Writes bytes at an offset within a file from <see cref="Open"/>.</summary>
    /// <exception cref="CommandException">The volume is full or faulty.</exception>
    public void Write(MetainfoFileEntry file, SafeFileHandle target, long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(target, bytes, offset);
        }
        catch (ArgumentOutOfRangeException)
        {
            // This is how .NET reports EFBIG.
            throw staging.CreateTooLargeError(file.Path, file.Bytes);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            throw CreateWriteError(file, e);
        }
    }

    /// <summary>Deletes a staged file, if it exists.</summary>
    public void Delete(MetainfoFileEntry file)
    {
        var path = Path.Combine(Root, file.Path);
        if (File.Exists(path)) File.Delete(path);
    }

    private CommandException CreateWriteError(MetainfoFileEntry file, Exception e) =>
        staging.CreateWriteError(Path.Combine(Root, file.Path), e.Message, Disk.Classify(e) == DiskError.Full);

    /// <summary>
    /// Finds the intact pieces in the staging folder by hashing them. Used when an interrupted restore did not record
    /// which pieces it had written.
    /// </summary>
    private void HashStaged(bool[] staged, CancellationToken cancellation)
    {
        var folder = new LocalPieceSource(Root, ModelDiskLayout.CreateWhole(_metainfo));
        var (buffer, done, total) = (new byte[_metainfo.PieceLength], 0L, selection.Bytes);
        foreach (var file in selection.Indexes.Select(i => _metainfo.Files[i]))
            foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
            {
                cancellation.ThrowIfCancellationRequested();
                var bytes = buffer.AsMemory(0, (int)_metainfo.GetPieceBytes(piece));
                staged[piece] = folder.TryRead(_metainfo, piece, bytes);
                report(new RestoreProgress(RestorePhase.Checking, done += bytes.Length, total, 0, 0, file.Path));
            }
    }
}
