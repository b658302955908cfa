using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add;

/// <summary>A file that came from a publisher's commit, according to the program that downloaded it.</summary>
/// <param name="Path">Relative, separated by '/'.</param>
/// <param name="Commit">Empty if unknown, or if the file was modified afterwards.</param>
/// <param name="Checksum">Null if none is recorded.</param>
internal sealed record PublisherFile(string Path, string Commit = "", FileChecksum? Checksum = null)
{
    /// <summary>Whether the content may be the user's own, so that the name of a secret still excludes it.</summary>
    public bool MayBePrivate { get; init; }

    /// <summary>A clone's commit if its index has the file as committed, whatever its time; else empty.</summary>
    public string IndexedCommit { get; init; } = "";
}

/// <summary>
/// The publisher's files in a model folder, as recorded by a hub's listing, a Hugging Face cache, <c>hf download
/// --local-dir</c> or a git clone. Empty for any other folder. Immutable.
/// </summary>
public sealed class PublisherFiles
{
    private readonly Dictionary<string, PublisherFile> _files;

    /// <summary>If a path occurs twice, the first record counts.</summary>
    internal PublisherFiles(IEnumerable<PublisherFile> files) =>
        _files = files.DistinctBy(file => file.Path).ToDictionary(file => file.Path, StringComparer.Ordinal);

    /// <summary>All paths of a clone's commit, checked out or not; null if the folder is not a clone.</summary>
    internal IReadOnlyCollection<string>? CommitPaths { get; private init; }

    internal IReadOnlyCollection<PublisherFile> All => _files.Values;

    /// <summary>Reads the records for a folder, or for the folder of a file. Unreadable records are ignored.</summary>
    public static PublisherFiles Read(string path)
    {
        var folder = Directory.Exists(path) ? path : Path.GetDirectoryName(path) ?? "/";
        var clone = GitCloneReader.ListFiles(folder);
        return new([.. HubCache.ListFiles(folder), .. HubDownloadMetadata.List(folder), .. clone ?? []])
        {
            CommitPaths = clone?.ConvertAll(file => file.Path),
        };
    }

    /// <summary>Returns a filter that keeps these files whatever their names are.</summary>
    public ModelFileFilter ApplyTo(ModelFileFilter filter) => filter.WithPublisherFiles(
        All.Where(file => !file.MayBePrivate || !ModelFileFilter.IsSecret(file.Path)).Select(file => file.Path));

    internal PublisherFile? Find(string path) => _files.GetValueOrDefault(path);

    /// <summary>Returns the commit that all scanned files come from; null if none, or if any was modified.</summary>
    internal string? FindCommit(FolderScanResult scan) =>
        scan.Files.Select(file => Find(file.Path)?.Commit).Distinct().ToList() is [{ Length: > 0 } commit]
            ? commit : null;
}
