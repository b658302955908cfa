using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add.Scanning;

/// <summary>
/// Lists the files of a model. Follows the links that <see cref="ModelLinkPolicy"/> allows, and each folder only once.
/// Opens every file, so that a permission error shows up before hours of hashing, and searches small files for access
/// tokens. Errors in files that the filter skips are ignored.
/// </summary>
public sealed class ModelFolderScanner(string root, ModelFileFilter filter)
{
    private readonly List<ScannedFile> _files = [];
    private readonly List<ScannedFile> _spare = [];
    private readonly List<SkippedPath> _leftOut = [];
    private readonly List<(string Path, string Target)> _namedLinks = [];
    private readonly ModelLinkPolicy _links = new(root, filter);
    // Real paths of the trees being listed: the root and the targets of links.
    private readonly List<string> _treeRoots = [];

    /// <summary>
    /// A folder waiting to be listed. Its path is relative, and empty for the root. If the folder is excluded, only
    /// explicitly included files are taken from it.
    /// </summary>
    private readonly record struct PendingFolder(string Path, bool IsLeftOut);

    /// <summary>
    /// Scans a folder, or a single file with its folder as the root. The path may be relative to the working directory.
    /// A null filter means <see cref="ModelFileFilter.Default"/>. Cancellation is checked before each folder.
    /// </summary>
    /// <exception cref="CommandException">The path is missing, unreadable or empty, or contains a device, an invalid
    /// name, a broken link or a link out of the model.</exception>
    internal static FolderScanResult Run(
        string path, ModelFileFilter? filter = null, CancellationToken cancellation = default)
    {
        filter ??= ModelFileFilter.Default;
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (LinuxFileSyscalls.Stat(full, followLinks: true, out var error) is not { } stamp)
            throw CreateStatError(error, full);
        if (stamp.Kind == FileKind.Folder) return new ModelFolderScanner(full, filter).ScanFolder(cancellation);
        var name = Path.GetFileName(full);
        // If the file is a link, the user has named it.
        var scan = new ModelFolderScanner(Path.GetDirectoryName(full) ?? "/", filter with { FollowsAllLinks = true });
        scan.VisitEntry(full, name);
        return scan.BuildResult(cancellation);
    }

    /// <summary>Selects from the file list of a hub or torrent what a scan of the download would, by name.</summary>
    public static (ImmutableArray<(string Path, long Bytes)> Files, ImmutableArray<SkippedPath> Skipped) Select(
        IEnumerable<(string Path, long Bytes)> files, ModelFileFilter? filter = null)
    {
        var byReason = files.ToLookup(file => (filter ?? ModelFileFilter.Default).GetSkipReason(file.Path, file.Bytes));
        var skipped = byReason.Where(same => same.Key is not null)
            .SelectMany(same => same.Select(file => new SkippedPath(file.Path, same.Key!.Value)));
        return ([.. byReason[null]], [.. skipped]);
    }

    /// <summary>Lists the files of a publisher's commit whose names a model cannot hold.</summary>
    internal static List<SkippedPath> ListUnusable(IEnumerable<string> paths) =>
    [
        .. UnusableNameFinder.Find(paths).Select(
            file => new SkippedPath(file.Key, FileSkipReason.Unusable, ToPrintable(file.Value))),
    ];

    private FolderScanResult ScanFolder(CancellationToken cancellation)
    {
        var waiting = new Stack<PendingFolder>([new PendingFolder("", false)]);
        while (waiting.TryPop(out var folder))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var name in ListNames(folder))
            {
                var path = folder.Path.Length == 0 ? name : $"{folder.Path}/{name}";
                var full = Path.Combine(root, path);
                if ((folder.IsLeftOut ? VisitLeftOut(full, path) : VisitEntry(full, path)) is { } subfolder)
                    waiting.Push(subfolder);
            }
        }
        return BuildResult(cancellation);
    }

    private string[] ListNames(PendingFolder folder)
    {
        var full = Path.Combine(root, folder.Path);
        try
        {
            // Sorted, so that the same one of two links to a folder wins on every machine.
            return
            [
                .. Directory.EnumerateFileSystemEntries(full).Select(entry => Path.GetFileName(entry))
                    .Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (folder.IsLeftOut) return [];
            throw new CommandException(ErrorCode.Unreadable, $"the folder '{full}' cannot be read: {e.Message}");
        }
    }

    /// <summary>Processes a directory entry; returns it if it is a folder to list.</summary>
    private PendingFolder? VisitEntry(string full, string path)
    {
        // An excluded path is not touched, because it may be a link to a hung mount.
        long? bytes = !filter.IsExcluded(path) && FileChangeStamp.Read(full) is { Kind: not FileKind.Folder } file
            ? file.Bytes : null;
        if (filter.GetSkipReason(path, bytes) is { } kind)
        {
            _leftOut.Add(new SkippedPath(path, kind));
            return kind == FileSkipReason.Excluded ? null : VisitLeftOut(full, path);
        }
        if (ModelPath.Validate(path) is { } fault)
            throw Unsuitable($"the name '{ToPrintable(path)}' {fault}; rename it");
        if (LinuxFileSyscalls.Stat(full, followLinks: false, out var error) is not { } linkStamp)
            throw CreateStatError(error, full);
        if (LinuxFileSyscalls.Stat(full, followLinks: true, out error) is not { } stamp)
            throw linkStamp.Kind == FileKind.Link ? CreateBrokenLinkError(full) : CreateStatError(error, full);
        if (linkStamp.Kind == FileKind.Link) CheckLink(path);
        if (stamp.Kind == FileKind.File) return AddFile(full, path, stamp);
        if (stamp.Kind is FileKind.Socket or FileKind.Other)
            throw Unsuitable($"'{full}' is a device, socket or pipe, not a file; move it out of the folder");
        return linkStamp.Kind == FileKind.Link ? VisitFolderLink(full, path) : new PendingFolder(path, false);
    }

    private void CheckLink(string path)
    {
        if (_links.FindForeignTarget(path) is not { } target) return;
        if (_links.GetRejection(path) is { } reason)
            throw new CommandException(ErrorCode.OutsideLink, reason);
        _namedLinks.Add((path, target));
    }

    /// <summary>Follows a link to a folder, unless its target is already being listed.</summary>
    private PendingFolder? VisitFolderLink(string full, string path)
    {
        if (_treeRoots.Count == 0) _treeRoots.Add(ModelLocation.Resolve(root));
        var target = ModelLocation.Resolve(full);
        if (_treeRoots.Exists(
            treeRoot => Paths.IsWithin(treeRoot, target) && (treeRoot != target || treeRoot == _treeRoots[0])))
            throw Unsuitable($"'{full}' is a symbolic link to a folder that contains it; delete the link");
        if (_treeRoots.Exists(treeRoot => Paths.IsWithin(target, treeRoot)))
        {
            _leftOut.Add(new SkippedPath(path, FileSkipReason.Junk, "a symbolic link to another folder of the model"));
            return null;
        }
        _treeRoots.Add(target);
        return new PendingFolder(path, false);
    }

    /// <summary>
    /// Processes a file or folder that is skipped by default. A file is added to the model only if <c>--include</c>
    /// matches it. A folder is returned, to be searched for such files. Ignores errors.
    /// </summary>
    private PendingFolder? VisitLeftOut(string full, string path)
    {
        // A clone's .git folder is as large as the model and was never part of one.
        if (path == ".git" && !filter.HasInclusions) return null;
        if (ModelPath.Validate(path) is not null || filter.IsExcluded(path)) return null;
        if (LinuxFileSyscalls.Stat(full, followLinks: false, out _) is not { } linkStamp) return null;
        if (linkStamp.Kind == FileKind.Folder) return new PendingFolder(path, true);
        if (FileChangeStamp.Read(full) is not { Kind: FileKind.File } stamp) return null;
        if (linkStamp.Kind == FileKind.Link && _links.GetRejection(path) is not null) return null;
        if (filter.IsIncluded(path)) return AddFile(full, path, stamp);
        if (_spare.Count < Metainfo.MaxFiles) _spare.Add(new ScannedFile(path, full, stamp));
        return null;
    }

    private PendingFolder? AddFile(string full, string path, FileChangeStamp stamp)
    {
        if (_files.Count == Metainfo.MaxFiles)
            throw Unsuitable(
                $"'{root}' has more than {Metainfo.MaxFiles} files; pack some of them into an archive");
        _files.Add(new ScannedFile(path, full, stamp) { IsFromPublisher = filter.IsFromPublisher(path) });
        return null;
    }

    /// <summary>Leaves files that contain secrets out of the result. Runs once the listing has succeeded.</summary>
    private void RemoveSecrets(CancellationToken cancellation)
    {
        var kept = 0;
        for (var i = 0; i < _files.Count; i++)
        {
            cancellation.ThrowIfCancellationRequested();
            var file = _files[i];
            try
            {
                var secret = FindSecret(file);
                var isIncluded = filter.IsIncluded(file.Path);
                if (secret is null || isIncluded)
                {
                    var isForeign = isIncluded && (secret is not null || ModelFileFilter.IsHiddenOrSkipped(file.Path));
                    _files[kept++] = isForeign ? file with { IsIncluded = true } : file;
                    continue;
                }
                _leftOut.Add(new SkippedPath(file.Path, FileSkipReason.Secret, secret));
                _spare.Add(file);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CommandException(
                    ErrorCode.Unreadable, $"the file '{file.FullPath}' cannot be read: {e.Message}");
            }
        }
        _files.RemoveRange(kept, _files.Count - kept);
    }

    private static string? FindSecret(ScannedFile file)
    {
        // Open even a file that is not searched, to find permission errors early.
        using var bytes = FileRangeReader.Open((file.FullPath, file.Bytes));
        if (file.Bytes is 0 or > SecretScanner.MaxSearchedBytes) return null;
        return SecretScanner.Find(file.Path, bytes.Read(0, (int)file.Bytes));
    }

    private FolderScanResult BuildResult(CancellationToken cancellation)
    {
        RemoveSecrets(cancellation);
        var stray = filter.ListStray(_files.ConvertAll(file => file.Path));
        LeaveOut([.. stray.Select(path => new SkippedPath(path, FileSkipReason.Junk))]);
        if (filter.SkipsUnneededPointers) LeaveOut(ListUnneededPointers());
        // The owner can rename their own files, but a renamed file is no longer the commit's.
        LeaveOut(ListUnusable(_files.Where(file => file.IsFromPublisher).Select(file => file.Path)));
        _files.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        _spare.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        _leftOut.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        if (_files.Count == 0) throw new CommandException(ErrorCode.Empty, DescribeEmpty());
        if (_files.All(file => file.Bytes == 0))
            throw new CommandException(ErrorCode.Empty, $"every file in '{root}' is empty");
        var paths = new PathCollisionDetector();
        foreach (var file in _files)
            if (paths.Add(file.Path) is { } collision)
                throw Unsuitable($"'{root}' has conflicting paths: {collision}; rename one of them");
        return new(root, [.. _files], [.. _leftOut]) { Spare = [.. _spare], NamedLinks = [.. _namedLinks] };
    }

    private List<SkippedPath> ListUnneededPointers()
    {
        List<(string Path, long Bytes)> pointers = [], pulled = [];
        foreach (var file in _files)
        {
            var content = file.Bytes > GitObject.MaxLfsPointerBytes
                ? [] : BoundedFileReader.ReadStart(file.FullPath, GitObject.MaxLfsPointerBytes);
            if (UnneededPointerFinder.ReadSize(content) is { } bytes) pointers.Add((file.Path, bytes));
            else pulled.Add((file.Path, file.Bytes));
        }
        return pointers.Count == 0 ? []
            : UnneededPointerFinder.Find(pointers, pulled).ConvertAll(
                path => new SkippedPath(path, FileSkipReason.LfsPointer));
    }

    private void LeaveOut(List<SkippedPath> items)
    {
        var paths = items.Select(item => item.Path).ToHashSet();
        _leftOut.AddRange(items);
        _spare.AddRange(_files.Where(file => paths.Contains(file.Path)));
        _files.RemoveAll(file => paths.Contains(file.Path));
    }

    private string DescribeEmpty() => _leftOut.Count == 0
        ? $"there are no files in '{root}'"
        : $"there are no model files in '{root}': {string.Join("; ", ExcludedFileMessages.Format(_leftOut))}";

    private static CommandException Unsuitable(string reason) => new CommandException(ErrorCode.Unsuitable, reason);

    // In the service's sandbox, a target in a home folder only seems to be missing.
    private static CommandException CreateBrokenLinkError(string full) =>
        File.ResolveLinkTarget(full, returnFinalTarget: false) is { } target
        && ServiceSandbox.Detect().ExplainNotReadable(ToPrintable(target.FullName)) is { } reason
            ? new CommandException(
                ErrorCode.Unreadable, $"'{full}' is a symbolic link that is broken or out of reach; {reason}")
            : Unsuitable($"'{full}' is a broken symbolic link; restore its target or delete it");

    private static CommandException CreateStatError(int error, string full) =>
        error == LinuxFileSyscalls.NotFound
            ? new(ErrorCode.NoSuchPath, $"'{full}' does not exist; check the path")
            : new CommandException(
                ErrorCode.Unreadable, $"'{full}' cannot be read: {LinuxFileSyscalls.Describe(error)}");

    private static string ToPrintable(string path) =>
        new([.. path.Select(c => char.IsControl(c) ? '?' : c)]);
}
