using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Export.Restore;

internal enum FileMoveStatus
{
    /// <summary>Every file is in the target folder under its final name, and flushed to disk.</summary>
    Complete,
    /// <summary>A destination already exists, or a file is where a folder is needed. Nothing was changed.</summary>
    Collision,
    /// <summary>A staged file is missing, has the wrong size or is not a regular file. Nothing was changed.</summary>
    NotStaged,
    /// <summary>The staging and target folders are on different volumes. Nothing was changed.</summary>
    OtherVolume,
    /// <summary>A disk operation failed; the moves were rolled back.</summary>
    Failed,
    /// <summary>The volume is full; the moves were rolled back.</summary>
    NoSpace,
}

/// <summary>
/// The result of moving restored files into the target folder. <c>Reason</c> gives the path, the problem and the
/// remedy; it is empty on success.
/// </summary>
internal sealed record FileMoveResult(FileMoveStatus Outcome, string Reason);

/// <summary>
/// Moves verified files from a staging folder to the target folder, without ever replacing anything: all names are
/// checked first, and each move uses renameat2(2) with RENAME_NOREPLACE. For a dangling link in a Hugging Face cache,
/// the link is kept and its blob restored.
/// </summary>
internal sealed class RestoredFileMover(string staging, string target, ImmutableArray<ManifestFile> files)
{
    private readonly SortedSet<string> _folders = new(StringComparer.Ordinal);
    private readonly List<(string From, string To)> _moved = [];
    private readonly List<string> _created = [];

    /// <summary>
    /// Moves a manifest's files, which the caller has verified, from <paramref name="stagingFolder"/> to
    /// <paramref name="targetFolder"/>. The target is created if missing, and must be on the same volume. Empty files
    /// need not be staged.
    /// </summary>
    public static FileMoveResult Publish(
        string stagingFolder, string targetFolder, ImmutableArray<ManifestFile> files) =>
        new RestoredFileMover(Path.GetFullPath(stagingFolder), Path.GetFullPath(targetFolder), files).Run();

    private FileMoveResult Run()
    {
        if (FindStagingFault() is { } notStaged) return new FileMoveResult(FileMoveStatus.NotStaged, notStaged);
        if (FindCollision() is { } collision) return new FileMoveResult(FileMoveStatus.Collision, collision);
        try
        {
            foreach (var file in files) PrepareFile(file);
            CreateFolder(target);
            foreach (var folder in _folders) CreateFolder(Path.Combine(target, folder));
            foreach (var file in files)
                if (Move(file) is { } fault)
                    return RollBack(fault);
            foreach (var folder in _moved.Select(move => Path.GetDirectoryName(move.To)!).Append(target).Distinct())
                FileFlusher.FlushFolder(folder);
            foreach (var folder in _created) FileFlusher.FlushFolder(Path.GetDirectoryName(folder) ?? "/");
            return new FileMoveResult(FileMoveStatus.Complete, "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return RollBack(new FileMoveResult(
                DiskErrorClassifier.IsNoSpace(e) ? FileMoveStatus.NoSpace : FileMoveStatus.Failed,
                $"cannot write to '{target}': {e.Message}"));
        }
    }

    private string? FindStagingFault()
    {
        foreach (var file in files)
        {
            var path = Path.Combine(staging, file.Path);
            var stamp = LinuxFileSyscalls.Stat(path, followLinks: false, out var error);
            if (stamp is null && error == LinuxFileSyscalls.NotFound && file.Bytes == 0) continue;
            if (stamp is null) return $"'{path}' is missing: {LinuxFileSyscalls.Describe(error)}; fetch it again";
            if (stamp.Value.Kind != FileKind.File)
                return $"'{path}' is not a regular file; remove it and fetch it again";
            if (stamp.Value.Bytes != file.Bytes)
                return $"'{path}' has {stamp.Value.Bytes} bytes, not {file.Bytes}; fetch it again";
        }
        return null;
    }

    private string? FindCollision()
    {
        if (FileChangeStamp.Read(target) is { Kind: not FileKind.Folder })
            return $"'{target}' is not a folder; choose another path";
        foreach (var file in files)
        {
            for (var slash = file.Path.IndexOf('/'); slash >= 0; slash = file.Path.IndexOf('/', slash + 1))
                _folders.Add(file.Path[..slash]);
            if (GetKind(file.Path) is not null && ResolveDestination(file) == Path.Combine(target, file.Path))
                return $"'{Path.Combine(target, file.Path)}' already exists and will not be replaced; move it away " +
                    "or restore into an empty folder";
        }
        foreach (var folder in _folders)
            if (GetKind(folder) is not (null or FileKind.Folder))
                return $"'{Path.Combine(target, folder)}' is not a folder, but the model has a folder of that name; " +
                    "move it away";
        return null;
    }

    private FileKind? GetKind(string path) =>
        LinuxFileSyscalls.Stat(Path.Combine(target, path), followLinks: false, out _)?.Kind;

    private string ResolveDestination(ManifestFile file) =>
        HuggingFaceCacheLinkResolver.ResolveDestination(Path.Combine(target, file.Path));

    // Flush the data before renaming, so that a name that survives a power failure has its contents.
    private void PrepareFile(ManifestFile file)
    {
        var path = Path.Combine(staging, file.Path);
        if (file.Bytes == 0 && !File.Exists(path))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Create(path).Dispose();
        }
        FileOwner.ShareWithGroup(path);
        FileFlusher.FlushFile(path);
    }

    private void CreateFolder(string folder)
    {
        if (Directory.Exists(folder)) return;
        if (Path.GetDirectoryName(folder) is { } parent) CreateFolder(parent);
        Directory.CreateDirectory(folder);
        FileOwner.ShareWithGroup(folder);
        _created.Add(folder);
    }

    private FileMoveResult? Move(ManifestFile file)
    {
        var (from, to) = (Path.Combine(staging, file.Path), ResolveDestination(file));
        var error = LinuxFileSyscalls.RenameNoReplace(from, to);
        switch (error)
        {
            case 0:
                _moved.Add((from, to));
                return null;
            case LinuxFileSyscalls.Exists:
                return new FileMoveResult(
                    FileMoveStatus.Collision, $"'{to}' already exists and will not be replaced; move it away");
            case LinuxFileSyscalls.OtherVolume:
                return new FileMoveResult(
                    FileMoveStatus.OtherVolume,
                    $"'{staging}' and '{target}' are on different volumes; restore into another folder");
            default:
                return new FileMoveResult(
                    FileMoveStatus.Failed, $"cannot create '{to}': {LinuxFileSyscalls.Describe(error)}");
        }
    }

    private FileMoveResult RollBack(FileMoveResult result)
    {
        foreach (var (from, to) in Enumerable.Reverse(_moved))
        {
            var error = LinuxFileSyscalls.RenameNoReplace(to, from);
            if (error != 0) return CreateRollbackFailure(result, to, LinuxFileSyscalls.Describe(error));
        }
        foreach (var folder in Enumerable.Reverse(_created))
        {
            try
            {
                if (!Directory.EnumerateFileSystemEntries(folder).Any()) Directory.Delete(folder);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return CreateRollbackFailure(result, folder, e.Message);
            }
        }
        return result;
    }

    private static FileMoveResult CreateRollbackFailure(FileMoveResult result, string path, string reason) =>
        new(FileMoveStatus.Failed, $"{result.Reason}; '{path}' could not be rolled back: {reason}");
}
