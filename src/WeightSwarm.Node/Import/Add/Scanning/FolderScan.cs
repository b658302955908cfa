using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>
/// Lists the files of a model. Follows links (Hugging Face caches consist of them) but visits each folder only once, so
/// nothing is listed twice. Opens every file, so that a permission error shows up before hours of hashing, and searches
/// small files for access tokens. Files that are left out cannot fail a scan.
/// </summary>
internal sealed class FolderScan
{
    private readonly string _root;
    private readonly FileChoice _choice;
    private readonly List<ScannedFile> _files = [];
    private readonly List<ScannedFile> _spare = [];
    private readonly List<LeftOut> _leftOut = [];
    // Real paths of the trees being listed: the root and the targets of links.
    private readonly List<string> _tops = [];
    private (ScanOutcome Outcome, string Reason)? _fault;

    private FolderScan(string root, FileChoice choice) => (_root, _choice) = (root, choice);

    /// <summary>A folder waiting to be listed.</summary>
    /// <param name="Path">Relative; empty for the root.</param>
    /// <param name="IsLeftOut">Whether only explicitly included files are taken from this folder.</param>
    private readonly record struct Place(string Path, bool IsLeftOut);

    /// <summary>Scans a folder, or a single file with its folder as the root.</summary>
    /// <param name="path">Absolute, or relative to the working directory.</param>
    /// <param name="choice">Selects the model's files; null uses <see cref="FileChoice.Default"/>.</param>
    /// <param name="cancellation">Checked before each folder.</param>
    public static FolderScanResult Run(
        string path, FileChoice? choice = null, CancellationToken cancellation = default)
    {
        choice ??= FileChoice.Default;
        var full = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        if (LinuxFiles.Stat(full, followLinks: true, out var error) is not { } stamp)
            return Failed(full, Denied(error, full));
        if (stamp.Kind == FileKind.Folder) return new FolderScan(full, choice).Folder(cancellation);
        var name = System.IO.Path.GetFileName(full);
        var scan = new FolderScan(System.IO.Path.GetDirectoryName(full) ?? "/", choice);
        scan.Entry(full, name);
        return scan.Result(cancellation);
    }

    private FolderScanResult Folder(CancellationToken cancellation)
    {
        var waiting = new Stack<Place>([new Place("", false)]);
        while (_fault is null && waiting.TryPop(out var folder))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var name in Names(folder))
            {
                var path = folder.Path.Length == 0 ? name : $"{folder.Path}/{name}";
                var full = System.IO.Path.Combine(_root, path);
                if ((folder.IsLeftOut ? Spare(full, path) : Entry(full, path)) is { } below) waiting.Push(below);
                if (_fault is not null) break;
            }
        }
        return Result(cancellation);
    }

    private string[] Names(Place folder)
    {
        var full = System.IO.Path.Combine(_root, folder.Path);
        try
        {
            // Sorted, so that the same one of two links to a folder wins on every machine.
            return
            [
                .. Directory.EnumerateFileSystemEntries(full).Select(entry => System.IO.Path.GetFileName(entry))
                    .Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!folder.IsLeftOut)
                _fault = (ScanOutcome.Unreadable, $"the folder '{full}' cannot be read: {e.Message}");
            return [];
        }
    }

    /// <summary>Processes a directory entry; returns it if it is a folder to list.</summary>
    private Place? Entry(string full, string path)
    {
        if (_choice.Of(path) is { } kind)
        {
            _leftOut.Add(new LeftOut(path, kind));
            return kind == LeftOutKind.Excluded ? null : Spare(full, path);
        }
        if (ModelPath.Fault(path) is { } fault)
            return Unsuitable($"the name '{Printable(path)}' {fault}; rename it");
        if (LinuxFiles.Stat(full, followLinks: false, out var error) is not { } own)
            return Fault(Denied(error, full));
        if (LinuxFiles.Stat(full, followLinks: true, out error) is not { } stamp)
            return own.Kind == FileKind.Link
                ? Unsuitable($"'{full}' is a broken symbolic link; restore its target or delete it")
                : Fault(Denied(error, full));
        if (stamp.Kind == FileKind.File) return File(full, path, stamp);
        if (stamp.Kind is FileKind.Socket or FileKind.Other)
            return Unsuitable($"'{full}' is a device, socket or pipe, not a file; move it out of the folder");
        return own.Kind == FileKind.Link ? Linked(full, path) : new Place(path, false);
    }

    /// <summary>Follows a link to a folder, unless its target is already being listed.</summary>
    private Place? Linked(string full, string path)
    {
        if (_tops.Count == 0) _tops.Add(ModelSource.Resolve(_root));
        var target = ModelSource.Resolve(full);
        if (_tops.Exists(top => IsIn(top, target) && (top != target || top == _tops[0])))
            return Unsuitable($"'{full}' is a symbolic link to a folder that contains it; delete the link");
        if (_tops.Exists(top => IsIn(target, top)))
        {
            _leftOut.Add(new LeftOut(path, LeftOutKind.Litter, "a link to a folder that is already listed"));
            return null;
        }
        _tops.Add(target);
        return new Place(path, false);
    }

    private static bool IsIn(string path, string folder) =>
        path == folder || path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>
    /// Like <see cref="Entry"/>, for an entry that is left out or inside a left-out folder. Ignores errors.
    /// </summary>
    private Place? Spare(string full, string path)
    {
        // A clone's .git folder is as large as the model and was never part of one.
        if (path == ".git" && !_choice.HasInclusions) return null;
        if (ModelPath.Fault(path) is not null || _choice.IsExcluded(path)) return null;
        if (LinuxFiles.Stat(full, followLinks: false, out _) is not { } own) return null;
        if (own.Kind == FileKind.Folder) return new Place(path, true);
        if (FileStamp.Of(full) is not { Kind: FileKind.File } stamp) return null;
        if (_choice.IsIncluded(path)) return File(full, path, stamp);
        if (_spare.Count < Metainfo.MaxFiles) _spare.Add(new ScannedFile(path, full, stamp));
        return null;
    }

    private Place? File(string full, string path, FileStamp stamp)
    {
        if (_files.Count == Metainfo.MaxFiles)
            return Unsuitable($"'{_root}' has more than {Metainfo.MaxFiles} files; pack some of them into an archive");
        _files.Add(new ScannedFile(path, full, stamp));
        return null;
    }

    /// <summary>
    /// Removes the files that contain secrets. Runs once the names and number of the files have been accepted.
    /// </summary>
    private void Search(CancellationToken cancellation)
    {
        var kept = 0;
        for (var i = 0; i < _files.Count && _fault is null; i++)
        {
            cancellation.ThrowIfCancellationRequested();
            var file = _files[i];
            try
            {
                var secret = SecretIn(file);
                var isIncluded = _choice.IsIncluded(file.Path);
                if (secret is null || isIncluded)
                {
                    var isForeign = isIncluded && (secret is not null || FileChoice.IsForeign(file.Path));
                    _files[kept++] = isForeign ? file with { IsIncluded = true } : file;
                    continue;
                }
                _leftOut.Add(new LeftOut(file.Path, LeftOutKind.Secret, secret));
                _spare.Add(file);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Fault((ScanOutcome.Unreadable, $"the file '{file.FullPath}' cannot be read: {e.Message}"));
            }
        }
        _files.RemoveRange(kept, _files.Count - kept);
    }

    /// <summary>Opens the file and, if it is small, searches it for a secret.</summary>
    private static string? SecretIn(ScannedFile file)
    {
        using var handle = WeightFile.Open(file.FullPath);
        if (file.Bytes is 0 or > SecretText.MaxSearchedBytes) return null;
        var content = new byte[file.Bytes];
        var filled = 0;
        while (filled < content.Length && RandomAccess.Read(handle, content.AsSpan(filled), filled) is var read and > 0)
            filled += read;
        return SecretText.Find(content.AsSpan(0, filled));
    }

    private FolderScanResult Result(CancellationToken cancellation)
    {
        Search(cancellation);
        _files.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        _spare.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        _leftOut.Sort((a, b) => ModelPath.Compare(a.Path, b.Path));
        if (_fault is null && _files.Count == 0) _fault = (ScanOutcome.Empty, Nothing());
        if (_fault is null && _files.All(file => file.Bytes == 0))
            _fault = (ScanOutcome.Empty, $"all {_files.Count} files in '{_root}' are empty");
        var paths = new PathSet();
        foreach (var file in _files)
            if (_fault is null && paths.Add(file.Path) is { } collision)
                Unsuitable($"in '{_root}' {collision}; rename one of them");
        return _fault is { } fault
            ? Failed(_root, fault)
            : new FolderScanResult(ScanOutcome.Complete, "", _root, [.. _files], [.. _leftOut]) { Spare = [.. _spare] };
    }

    private string Nothing() => _leftOut.Count == 0
        ? $"there are no files in '{_root}'"
        : $"there are no model files in '{_root}': {string.Join("; ", LeftOutNotes.Of(_leftOut))}";

    private Place? Unsuitable(string reason) => Fault((ScanOutcome.Unsuitable, reason));

    private Place? Fault((ScanOutcome, string) fault)
    {
        _fault ??= fault;
        return null;
    }

    private static (ScanOutcome, string) Denied(int error, string full) => error == LinuxFiles.NotFound
        ? (ScanOutcome.Missing, $"'{full}' does not exist; check the path")
        : (ScanOutcome.Unreadable, $"'{full}' cannot be read: {LinuxFiles.Describe(error)}");

    private static FolderScanResult Failed(string root, (ScanOutcome Outcome, string Reason) fault) =>
        new(fault.Outcome, fault.Reason, root, [], []);

    private static string Printable(string path) =>
        new([.. path.Select(c => char.IsControl(c) ? '?' : c)]);
}
