using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Reads the cache shared by Hugging Face clients. Each repository has a folder <c>models--ORG--NAME</c> with its files
/// in <c>blobs</c>, a tree of links to them per commit in <c>snapshots/COMMIT</c>, and branch heads in <c>refs</c>.
/// Only a snapshot counts as a model; the blobs are the same data.
/// </summary>
public static class HubCache
{
    private const string Prefix = "models--", Snapshots = "snapshots", Blobs = "blobs";

    /// <summary>Returns the name of the cache folder for ORG/MODEL or datasets/ORG/NAME.</summary>
    public static string GetRepositoryName(string model) =>
        DatasetName.GetTypedPath(model).Replace("/", "--", StringComparison.Ordinal);

    /// <summary>Returns a blob's path relative to its repository folder.</summary>
    public static string GetBlobPath(string blob) => $"{Blobs}/{blob}";

    /// <summary>Returns the path of a commit's file relative to its repository folder.</summary>
    public static string GetSnapshotPath(string commit, string path) => $"{Snapshots}/{commit}/{path}";

    /// <summary>Lists a cache's model repositories, given its <c>hub</c> folder or that folder's parent.</summary>
    internal static ImmutableArray<string> ListRepositories(string folder)
    {
        foreach (var cache in new[] { folder, Path.Combine(folder, "hub") })
        {
            var found = ListFolders(cache).Where(IsRepository).Order(StringComparer.Ordinal).ToImmutableArray();
            if (!found.IsEmpty) return found;
        }
        return [];
    }

    /// <summary>
    /// Resolves a path in a Hugging Face cache to a snapshot (one commit's files) or to a file or folder inside one.
    /// Chooses the snapshot if the path does not name one.
    /// </summary>
    /// <param name="path">Absolute, with links resolved.</param>
    /// <param name="revision">A branch, tag or commit prefix; empty means main.</param>
    /// <returns>Null if the path is not in a repository.</returns>
    /// <exception cref="CommandException">The snapshot is ambiguous, or there is none.</exception>
    internal static ModelLocation? Find(string path, string revision)
    {
        if (FindRepository(path) is not { } repository) return null;
        var name = Path.GetFileName(repository)[Prefix.Length..].Replace("--", "/", StringComparison.Ordinal);
        name = LegacyModelNames.Resolve(name);
        var inside = Path.GetRelativePath(repository, path).Split('/');
        if (inside is not [Snapshots, var commit, ..])
        {
            commit = ChooseSnapshot(repository, revision);
            return new ModelLocation(Path.Combine(repository, Snapshots, commit), name, commit) { IsChosen = true };
        }
        // In a subfolder, relative paths differ from those in the commit.
        var isTop = inside.Length == 2 || (inside.Length == 3 && !Directory.Exists(path));
        return new ModelLocation(path, name, isTop && ModelName.IsCommit(commit) ? commit : "");
    }

    /// <summary>
    /// Lists the downloaded files in a snapshot or its subfolder: links to blobs and, for a cache without links, the
    /// files in the commit's list. Any other folder yields nothing.
    /// </summary>
    internal static IEnumerable<PublisherFile> ListFiles(string folder)
    {
        if (FindRepository(folder) is null) yield break;
        var tree = HubCommitFileList.Load(folder, Path.GetFileName(folder));
        var listed = tree?.Files.ToDictionary(file => file.Path, file => file.Blob) ?? [];
        foreach (var path in FolderLister.ListTree(folder))
            if (RecordedChecksums.FromBlobName(Path.Combine(folder, path)) is { } checksum)
                yield return new PublisherFile(path, Checksum: checksum);
            else if (FileChecksum.FromEtag(listed.GetValueOrDefault(path, ""), "the cache's file list") is { } other)
                // The user may have replaced the link with an edited file.
                yield return new PublisherFile(path, Checksum: other with { IsAdvisory = true });
    }

    /// <summary>Whether a symbolic link leads into the cache of the model that it belongs to.</summary>
    /// <param name="folder">The real path of the model's folder.</param>
    /// <param name="blob">The absolute path in the link, which may be another link.</param>
    /// <param name="target">The real path at the end of all links.</param>
    internal static bool IsOwnBlob(string folder, string blob, string target)
    {
        return IsOwn(target) || (IsOwn(blob) && (IsMoved() || IsShared()));

        bool IsOwn(string path)
        {
            if (path.Split('/') is not [.., var name, Blobs, _]) return false;
            var repository = ModelLocation.Resolve(Path.Combine(path, "../.."));
            // Older clients filled a --local-dir with links into the cache.
            return folder.StartsWith($"{repository}/{Snapshots}/", StringComparison.Ordinal)
                || (name.Split("--") is ["models", var owner, var model]
                    && $"{folder}/".Replace("--", "/").Contains($"/{owner}/{model}/", StringComparison.Ordinal));
        }
        // A blob on another disk keeps its hash as its name, and is verified against that.
        bool IsMoved() => Path.GetFileName(blob) is var name && name == Path.GetFileName(target)
            && FileChecksum.FromEtag(name, "") is not null;
        // Newer clients keep one copy for all repositories, in CACHE/blobs/XX/HASH.
        bool IsShared() => Path.GetFileName(target).All(char.IsAsciiHexDigit)
            && Path.GetFullPath("../..", target) == ModelLocation.Resolve(Path.Combine(blob, "../../..", Blobs));
    }

    /// <summary>Lists a repository's snapshots: main first, then newest first.</summary>
    internal static ImmutableArray<string> ListSnapshots(string repository)
    {
        var main = BoundedFileReader.ReadLines(Path.Combine(repository, "refs/main")).FirstOrDefault("");
        return
        [
            .. ListSnapshotFolders(repository).OrderByDescending(f => Path.GetFileName(f) == main)
                .ThenByDescending(Directory.GetLastWriteTimeUtc).ThenBy(f => f, StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Returns the branches and tags that point at a cache snapshot's commit; none if the path is not a snapshot. They
    /// are dated by their files' modification times, so that newer data from Hugging Face wins over a stale cache.
    /// </summary>
    internal static ModelAliases ReadRefs(string path, string commit)
    {
        if (FindRepository(path) is not { } repository) return ModelAliases.None;
        var folder = Path.Combine(repository, "refs");
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 3 };
        try
        {
            return ModelAliases.Create(
                Directory.EnumerateFiles(folder, "*", options).Order(StringComparer.Ordinal)
                    .Where(file => BoundedFileReader.ReadLines(file).FirstOrDefault() == commit)
                    .Select(file => new GitRef(
                        GitRef.Shorten(Path.GetRelativePath(folder, file)), IsTag: false,
                        Math.Max(0, new DateTimeOffset(File.GetLastWriteTimeUtc(file)).ToUnixTimeMilliseconds())))
                    .Where(one => !commit.StartsWith(one.Name, StringComparison.Ordinal))
                    .OrderBy(one => one.Name != GitRef.Main),
                [],
                isOffMain: BoundedFileReader.ReadLines(Path.Combine(folder, GitRef.Main))[0] is var main
                    && ModelName.IsCommit(main) && main != commit && !SubstituteCommitId.StandsFor(main, commit));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ModelAliases.None;
        }
    }

    /// <summary>
    /// Throws if the cache has an unfinished download that may belong to the snapshot folder <paramref name="path"/>.
    /// That is the only sign that a snapshot is missing a file.
    /// </summary>
    internal static void CheckComplete(string path)
    {
        if (ListUnfinished(path).FirstOrDefault() is { } unfinished)
            throw new CommandException(
                ErrorCode.Unfinished,
                $"'{unfinished}' is an unfinished download, so '{path}' may be missing a file; download the model " +
                "again, or delete that file if you do not need it");
    }

    /// <summary>
    /// Throws if <paramref name="path"/> is main's snapshot without weights, and another one has them. A program that
    /// reads only the configuration after a new commit leaves a cache like that.
    /// </summary>
    internal static void CheckNoSnapshotHasWeights(string path)
    {
        static bool HasWeights(string folder) => FolderLister.ListTree(folder).Any(ModelFileNames.MayBeWeights);

        if (FindRepository(path) is not { } repository || ListSnapshots(repository) is not [var main, .. var others]
            || main != path || HasWeights(main) || others.FirstOrDefault(HasWeights) is not { } other) return;
        throw new CommandException(
            ErrorCode.NoWeights,
            $"the snapshot '{path}' has no weights, but an earlier one has: add that with " +
            $"`weightswarm add {ShellQuoting.Quote(other)}`, or use --force to preserve this one as it is");
    }

    /// <summary>
    /// Lists unfinished downloads that may belong to a snapshot folder; any other path yields nothing. If the commit's
    /// file list is known, lists only downloads of those files.
    /// </summary>
    internal static IEnumerable<string> ListUnfinished(string path)
    {
        if (!Directory.Exists(path) || FindRepository(path) is not { } repository) return [];
        var blobs = Path.Combine(repository, Blobs);
        if (!Directory.Exists(blobs)) return [];
        var tree = HubCommitFileList.Load(path, Path.GetFileName(path));
        return Directory.EnumerateFiles(blobs, "*.incomplete").Where(file =>
            !File.Exists(Path.Combine(blobs, GetBlobName(file)))
            && (tree is null || tree.FindPath(GetBlobName(file)) is not null));
    }

    /// <summary>Extracts BLOB from BLOB.incomplete or BLOB.NUMBER.incomplete.</summary>
    internal static string GetBlobName(string unfinished) => Path.GetFileName(unfinished).Split('.')[0];

    private static string? FindRepository(string? path)
    {
        while (path is not null && !IsRepository(path)) path = Path.GetDirectoryName(path);
        return path;
    }

    internal static bool IsRepository(string folder) =>
        Path.GetFileName(folder).StartsWith(Prefix, StringComparison.Ordinal) &&
        Directory.Exists(Path.Combine(folder, Snapshots));

    private static string ChooseSnapshot(string repository, string revision)
    {
        var commits = ListSnapshotFolders(repository).Select(f => Path.GetFileName(f)).ToList();
        var branch = revision.Length == 0 ? "main" : revision;
        var reference = Path.Combine(repository, "refs", branch);
        if (!branch.Contains("..", StringComparison.Ordinal) &&
            BoundedFileReader.ReadLines(reference) is [var head, ..] && commits.Contains(head)) return head;
        var matches = commits.Where(commit => commit.StartsWith(revision, StringComparison.OrdinalIgnoreCase)).ToList();
        if (matches is [var one]) return one;
        throw commits.Count == 0
            ? new CommandException(ErrorCode.Empty, $"'{repository}' has no snapshot: no download of it has completed")
            : new CommandException(
                ErrorCode.SeveralRevisions,
                $"'{repository}' has the revisions {string.Join(", ", commits)}; choose one with --revision, or give " +
                $"its folder, such as {Path.Combine(repository, Snapshots, commits[0])}");
    }

    // A link could pass off any folder as a snapshot. One that was moved to another disk keeps its commit's name.
    private static List<string> ListSnapshotFolders(string repository) =>
        ListFolders(Path.Combine(repository, Snapshots)).FindAll(folder =>
            (Path.GetFileName(folder), ModelLocation.Resolve(folder)) is var (name, real)
            && (real == Path.Combine(ModelLocation.Resolve(repository), Snapshots, name)
                || (ModelName.IsCommit(name) && Path.GetFileName(real) == name && FindRepository(real) is null)));

    // An error can be ignored, because the folder scan hits the same one and reports it.
    private static List<string> ListFolders(string path) =>
        FolderLister.ListOrEmpty(() => Directory.Exists(path) ? Directory.GetDirectories(path) : []);
}
