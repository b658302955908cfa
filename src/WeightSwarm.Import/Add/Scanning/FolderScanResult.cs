using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add.Scanning;

/// <summary>
/// A file found by a scan. <c>Path</c> is a valid <see cref="ModelPath"/>, relative to the scanned folder and separated
/// by '/'. The stamp is taken at scan time, with symbolic links followed.
/// </summary>
public sealed record ScannedFile(string Path, string FullPath, FileChangeStamp Stamp)
{
    /// <summary>Whether the file is in the model only because the owner included it explicitly.</summary>
    internal bool IsIncluded { get; init; }

    /// <summary>Whether the file is known to be in the publisher's commit.</summary>
    internal bool IsFromPublisher { get; init; }

    /// <summary>Whether the file has holes, so that only the hashes saved during its download are true.</summary>
    internal bool IsPartial { get; init; }

    /// <summary>The checksums to verify while the file is hashed.</summary>
    internal ImmutableArray<FileChecksum> Checksums { get; init; } = [];

    /// <summary>The file's size when it was scanned.</summary>
    public long Bytes => Stamp.Bytes;

    /// <summary>The fingerprint by which changes are detected while the file is seeded in place.</summary>
    internal UserFileFingerprint Fingerprint => UserFileFingerprint.FromStamp(Path, Stamp);
}

/// <summary>
/// A file or folder tree that is not part of the model, with its path relative to the scanned folder. <c>Content</c> is
/// a description shown after the name; empty if the name alone was the reason for skipping it.
/// </summary>
public sealed record SkippedPath(string Path, FileSkipReason Kind, string Content = "");

/// <summary>The result of a folder scan.</summary>
/// <param name="Root">Absolute base folder of the relative paths.</param>
/// <param name="Files">The model's files in torrent order; never empty.</param>
/// <param name="SkippedPaths">Entries that are not part of the model, in torrent order.</param>
public sealed record FolderScanResult(
    string Root, ImmutableArray<ScannedFile> Files, ImmutableArray<SkippedPath> SkippedPaths)
{
    /// <summary>The total size of the model's files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>
    /// Readable files that the scan excluded from the model, sorted as a torrent would list them. Used to recognise a
    /// catalogued model that includes some of them.
    /// </summary>
    internal ImmutableArray<ScannedFile> Spare { get; init; } = [];

    /// <summary>The symbolic links that were followed only because the user named them, with their targets.</summary>
    internal ImmutableArray<(string Path, string Target)> NamedLinks { get; init; } = [];

    /// <summary>Whether the scan found all the given files. One that no model may hold counts as found.</summary>
    internal bool HasAll(IEnumerable<string> paths) => SkippedPaths
        .Where(item => item is { Kind: FileSkipReason.Secret or FileSkipReason.Unusable, Content.Length: > 0 })
        .Select(item => item.Path).Concat(Files.Select(file => file.Path)).ToHashSet().IsSupersetOf(paths);

    /// <summary>Returns a copy of the scan that selects only the given paths, where they exist.</summary>
    internal FolderScanResult WithFiles(IReadOnlySet<string> paths)
    {
        var all = Files.Concat(Spare).OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare))
            .ToLookup(file => paths.Contains(file.Path));
        var taken = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            // Include its parent folders.
            var end = path.Length;
            while (end > 0 && taken.Add(path[..end])) end = path.LastIndexOf('/', end - 1);
        }
        return this with
        {
            Files = [.. all[true]],
            Spare = [.. all[false]],
            SkippedPaths = [.. SkippedPaths.Where(item => !taken.Contains(item.Path))],
        };
    }
}
