using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// The cache that the clients of the Hugging Face hub share: a folder <c>models--ORG--NAME</c> for each repository,
/// with its files in <c>blobs</c>, a tree of links to them for each commit in <c>snapshots/COMMIT</c>, and the commits
/// of branches in <c>refs</c>. Only a snapshot is a model; the blobs are the same bytes again.
/// </summary>
internal static class HubCache
{
    private const string Prefix = "models--", Snapshots = "snapshots", Blobs = "blobs";

    /// <summary>The folder of a model in the cache.</summary>
    /// <param name="model">ORG/MODEL.</param>
    public static string RepositoryFor(string model) => Prefix + model.Replace("/", "--", StringComparison.Ordinal);

    /// <summary>Where a blob lies in its repository's folder.</summary>
    public static string BlobAt(string blob) => $"{Blobs}/{blob}";

    /// <summary>Where a file of a commit lies in its repository's folder.</summary>
    public static string SnapshotAt(string commit, string path) => $"{Snapshots}/{commit}/{path}";

    /// <summary>Where the commit of the main branch is written.</summary>
    public static string Main => "refs/main";

    /// <summary>The repositories of a cache: of <c>hub</c> itself, or of the folder that it lies in.</summary>
    public static ImmutableArray<string> Repositories(string folder)
    {
        foreach (var cache in new[] { folder, Path.Combine(folder, "hub") })
        {
            var found = Folders(cache).Where(IsRepository).Order(StringComparer.Ordinal).ToImmutableArray();
            if (!found.IsEmpty) return found;
        }
        return [];
    }

    /// <summary>What a path in the cache is: a snapshot or a part of one, which is chosen if need be.</summary>
    /// <param name="path">Absolute, links resolved.</param>
    /// <param name="revision">A branch, a tag or the beginning of a commit; empty: main.</param>
    /// <returns>Null for a path that lies in no repository.</returns>
    /// <exception cref="ControlException">It is not clear which snapshot is meant, or there is none.</exception>
    public static ModelSource? Find(string path, string revision)
    {
        if (RepositoryOf(path) is not { } repository) return null;
        var name = Path.GetFileName(repository)[Prefix.Length..].Replace("--", "/", StringComparison.Ordinal);
        var inside = Path.GetRelativePath(repository, path).Split('/');
        if (inside is not [Snapshots, var commit, ..])
        {
            commit = Choose(repository, revision);
            return new ModelSource(Path.Combine(repository, Snapshots, commit), name, commit) { IsChosen = true };
        }
        // The files of a folder further down have other paths than the commit gives them.
        var isTop = inside.Length == 2 || (inside.Length == 3 && !Directory.Exists(path));
        return new ModelSource(path, name, isTop && ModelName.IsCommit(commit) ? commit : "");
    }

    /// <summary>The snapshots of a repository: that of main first, then the newest.</summary>
    public static ImmutableArray<string> SnapshotsOf(string repository)
    {
        var main = SmallFile.Lines(Path.Combine(repository, Main)).FirstOrDefault("");
        return
        [
            .. Folders(Path.Combine(repository, Snapshots)).OrderByDescending(f => Path.GetFileName(f) == main)
                .ThenByDescending(Directory.GetLastWriteTimeUtc).ThenBy(f => f, StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Refuses a snapshot while a file of its commit is not fetched to its end: a file that is missing leaves no other
    /// trace in a snapshot. What a later download brought is no concern.
    /// </summary>
    /// <param name="path">Of a snapshot; of anything else, one file among it, nothing is known to lack.</param>
    /// <exception cref="ControlException">There is such a file.</exception>
    public static void CheckWhole(string path)
    {
        if (Unfinished(path).FirstOrDefault() is { } unfinished)
            throw new ControlException(
                ControlExit.VerificationFailed, "unfinished",
                $"'{unfinished}' is a download that did not end, so '{path}' may lack a file; download the model "
                    + "again, or delete that file if it is not wanted");
    }

    /// <summary>
    /// Downloads that did not end, and may be of files that a snapshot lacks. Where the commit's files are known, only
    /// those of them.
    /// </summary>
    /// <param name="path">Of a snapshot; of anything else there are none.</param>
    public static IEnumerable<string> Unfinished(string path)
    {
        if (!Directory.Exists(path) || RepositoryOf(path) is not { } repository) return [];
        var blobs = Path.Combine(repository, Blobs);
        if (!Directory.Exists(blobs)) return [];
        var tree = HubTree.Of(path, Path.GetFileName(path));
        return Directory.EnumerateFiles(blobs, "*.incomplete").Where(file =>
            !File.Exists(Path.Combine(blobs, BlobOf(file))) && (tree is null || tree.PathOf(BlobOf(file)) is not null));
    }

    /// <summary>The blob that a download is to become: of BLOB.incomplete, or BLOB.NUMBER.incomplete.</summary>
    public static string BlobOf(string unfinished) => Path.GetFileName(unfinished).Split('.')[0];

    private static string? RepositoryOf(string? path)
    {
        while (path is not null && !IsRepository(path)) path = Path.GetDirectoryName(path);
        return path;
    }

    private static bool IsRepository(string folder) =>
        Path.GetFileName(folder).StartsWith(Prefix, StringComparison.Ordinal) &&
        Directory.Exists(Path.Combine(folder, Snapshots));

    private static string Choose(string repository, string revision)
    {
        var commits = Folders(Path.Combine(repository, Snapshots)).Select(f => Path.GetFileName(f)).ToList();
        var branch = revision.Length == 0 ? "main" : revision;
        var reference = Path.Combine(repository, "refs", branch);
        if (!branch.Contains("..", StringComparison.Ordinal) &&
            SmallFile.Lines(reference) is [var head, ..] && commits.Contains(head)) return head;
        var meant = commits.Where(commit => commit.StartsWith(revision, StringComparison.OrdinalIgnoreCase)).ToList();
        if (meant is [var one]) return one;
        throw commits.Count == 0
            ? new ControlException(
                ControlExit.Usage, "empty", $"'{repository}' has no snapshot: nothing of it was downloaded whole")
            : new ControlException(
                ControlExit.Usage, "several-revisions",
                $"'{repository}' has the revisions {string.Join(", ", commits)}; name one with --revision, or its "
                    + $"folder, such as {Path.Combine(repository, Snapshots, commits[0])}");
    }

    private static string[] Folders(string path)
    {
        try
        {
            return Directory.Exists(path) ? Directory.GetDirectories(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // What cannot be listed is met again, and told, when the folder is scanned.
            return [];
        }
    }
}
