using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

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
    /// <exception cref="CommandException">A name is taken, a file is not staged, or the disk is full or faulty. Any
    /// moves were rolled back.</exception>
    public static void Publish(string stagingFolder, string targetFolder, ImmutableArray<ManifestFile> files) =>
        new RestoredFileMover(Path.GetFullPath(stagingFolder), Path.GetFullPath(targetFolder), files).Run();

    private void Run()
    {
        if (FindStagingFault() is { } notStaged) throw Failed(notStaged);
        if (FindCollision() is { } collision) throw Collision(collision);
        try
        {
            foreach (var file in files) PrepareFile(file);
            // A name that survives a power failure must have its contents.
            FileFlusher.FlushAll([.. files.Select(file => Path.Combine(staging, file.Path))], folders: []);
            CreateFolder(target);
            foreach (var folder in _folders) CreateFolder(Path.Combine(target, folder));
            foreach (var file in files) Move(file);
            var parents = _moved.Select(move => move.To).Concat(_created).Select(path => Path.GetDirectoryName(path)!);
            FileFlusher.FlushAll(files: [], [.. parents.Append(target).Distinct()]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var reason = $"cannot write to '{target}': {e.Message}";
            throw RollBack(
                Disk.Classify(e) == DiskError.Full
                    ? new(ErrorCode.NoSpace, reason) : Failed(reason));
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

    private string ResolveDestination(ManifestFile file) => ResolveDestination(Path.Combine(target, file.Path));

    private void PrepareFile(ManifestFile file)
    {
        var path = Path.Combine(staging, file.Path);
        if (file.Bytes == 0 && !File.Exists(path))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Create(path).Dispose();
        }
        FileOwner.ShareWithGroup(path);
    }

    private void CreateFolder(string folder)
    {
        if (Directory.Exists(folder)) return;
        if (Path.GetDirectoryName(folder) is { } parent) CreateFolder(parent);
        Directory.CreateDirectory(folder);
        FileOwner.ShareWithGroup(folder);
        _created.Add(folder);
    }

    private void Move(ManifestFile file)
    {
        var (from, to) = (Path.Combine(staging, file.Path), ResolveDestination(file));
        var error = LinuxFileSyscalls.RenameNoReplace(from, to);
        if (error != 0) throw RollBack(error switch
        {
            LinuxFileSyscalls.Exists => Collision($"'{to}' already exists and will not be replaced; move it away"),
            LinuxFileSyscalls.OtherVolume =>
                Failed($"'{staging}' and '{target}' are on different volumes; restore into another folder"),
            _ => Failed($"cannot create '{to}': {LinuxFileSyscalls.Describe(error)}"),
        });
        _moved.Add((from, to));
    }

    /// <summary>Undoes the moves, and returns the error to report.</summary>
    private CommandException RollBack(CommandException cause)
    {
        foreach (var (from, to) in Enumerable.Reverse(_moved))
        {
            var error = LinuxFileSyscalls.RenameNoReplace(to, from);
            if (error != 0) return CreateRollbackFailure(to, LinuxFileSyscalls.Describe(error));
        }
        foreach (var folder in Enumerable.Reverse(_created))
        {
            try
            {
                if (!Directory.EnumerateFileSystemEntries(folder).Any()) Directory.Delete(folder);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return CreateRollbackFailure(folder, e.Message);
            }
        }
        return cause;

        CommandException CreateRollbackFailure(string path, string reason) =>
            Failed($"{cause.Message}; '{path}' could not be rolled back: {reason}");
    }

    private static CommandException Collision(string reason) => new(ErrorCode.Exists, reason);

    private static CommandException Failed(string reason) => new(ErrorCode.Publish, reason);

    /// <summary>
    /// Returns the path to write when restoring a file. If the given absolute path is a dangling link into a Hugging
    /// Face cache's <c>blobs</c> folder, this is the link's target; otherwise it is the path itself. A restore must not
    /// follow other dangling links.
    /// </summary>
    public static string ResolveDestination(string path)
    {
        if (LinuxFileSyscalls.Stat(path, followLinks: false, out _) is not { Kind: FileKind.Link }) return path;
        if (FileChangeStamp.Read(path) is not null || new FileInfo(path).LinkTarget is not { } link) return path;
        var folder = Path.GetDirectoryName(path)!;
        var target = Path.GetFullPath(Path.Combine(folder, link));
        var blobs = Path.GetDirectoryName(target);
        var repository = Path.GetDirectoryName(blobs);
        var isBlob = Path.GetFileName(blobs) == "blobs" && Directory.Exists(blobs)
            && folder.StartsWith($"{repository}/snapshots/", StringComparison.Ordinal);
        return isBlob ? target : path;
    }
}
