using System.Buffers.Binary;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Reads a Git clone's remote URL and file list. Parses the .git folder, because running git there would apply the
/// clone's configuration. See gitformat-index(5) and gitrepository-layout(5).
/// </summary>
internal static class GitCloneReader
{
    private const int FixedBytes = 62;

    private static readonly string[] _publicHosts = ["huggingface.co", "hf.co", "modelscope.cn", "hf-mirror.com"];

    internal sealed record IndexEntry(uint Bytes, uint ModifiedSeconds, string Id, bool IsFile);

    public static bool IsPublicHost(string host) => Array.Exists(_publicHosts, known =>
        host.Equals(known, StringComparison.OrdinalIgnoreCase)
            || host.EndsWith($".{known}", StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the host of a remote, which is a URL or has git's user@host:path form.</summary>
    public static string GetHost(string remote) =>
        remote.Contains("://", StringComparison.Ordinal) && Uri.TryCreate(remote, UriKind.Absolute, out var url)
            ? url.Host : remote.Split(':')[0].Split('@')[^1];

    public static string? ReadRemote(string folder)
    {
        if (FindGitFolder(folder) is not { } git) return null;
        var isOrigin = false;
        foreach (var line in BoundedFileReader.ReadLines(Path.Combine(GetCommonFolder(git), "config")))
        {
            if (line.StartsWith('[')) isOrigin = line == "[remote \"origin\"]";
            else if (isOrigin && line.Split('=', 2) is [var key, var url] && key.Trim() == "url") return url.Trim();
        }
        return null;
    }

    /// <summary>Lists the files in the index and the commit, present or not; null if there is no clone.</summary>
    public static List<PublisherFile>? ListFiles(string folder)
    {
        if (FindGitFolder(folder) is not { } git || ReadHead(git) is not { } commit
            || ParseIndex(BoundedFileReader.ReadStart(Path.Combine(git, "index"))) is not { } index) return null;
        // The index also has staged changes.
        var listing = ReadListing(GetCommonFolder(git), commit, [.. index.Keys]);
        var isPublished = listing is not null && IsFromHub(folder, GetCommonFolder(git), commit);
        var removed = listing?.ListOthers(index.Keys).Select(path => new PublisherFile(path) { MayBePrivate = true });
        return [.. index.Select(file => Describe(file.Key, file.Value)), .. removed ?? []];

        PublisherFile Describe(string path, IndexEntry entry)
        {
            var isUnchanged = listing?.Has(path, entry.Id) != false
                && FileChangeStamp.Read(Path.Combine(folder, path)) is { } stamp && entry.Bytes == (uint)stamp.Bytes
                && entry.ModifiedSeconds == (uint)(stamp.ModifiedNs / 1_000_000_000);
            return new PublisherFile(path, isUnchanged ? commit : "")
            {
                MayBePrivate = !isPublished || !isUnchanged,
                IndexedCommit = listing?.Has(path, entry.Id) == true && (entry.IsFile || isUnchanged) ? commit : "",
                Checksum = !entry.IsFile ? null : new FileChecksum(entry.Id, "git's index")
                {
                    IsGitId = true,
                    // Git may convert the line endings of text on checkout.
                    IsAdvisory = !isUnchanged || !ModelFileNames.IsWeightsName(path),
                },
            };
        }
    }

    /// <summary>
    /// Whether a commit is a branch head of a public hub or of a mirror on this machine. People commit secrets to their
    /// own repositories.
    /// </summary>
    private static bool IsFromHub(string folder, string git, string commit)
    {
        var (host, branches) = (GetHost(ReadRemote(folder) ?? ""), Path.Combine(git, "refs/remotes/origin"));
        return (IsPublicHost(host) || host is "localhost" or "127.0.0.1")
            && FolderLister.ListTree(branches).Select(name => Path.Combine(branches, name))
                .Append(Path.Combine(git, "packed-refs")).SelectMany(path => BoundedFileReader.ReadLines(path)).Any(
                    line => line == commit
                        || line.StartsWith($"{commit} refs/remotes/origin/", StringComparison.Ordinal));
    }

    private static CommitFileListing? ReadListing(string git, string commit, IReadOnlyList<string> paths)
    {
        try
        {
            var proof = GitCommitFetcher.Read(Path.Combine(git, "objects"), commit, paths);
            return GitCommit.Parse(proof.Commit.Span) is { } parsed ? new(parsed.Tree, proof.Trees) : null;
        }
        catch (Exception e) when (e is GitException or IOException or UnauthorizedAccessException)
        {
            // Building the commit proof fails in the same way, and reports why.
            return null;
        }
    }

    /// <summary>Returns the clone's objects folder; null if the folder is not a clone.</summary>
    public static string? FindObjectsFolder(string folder) =>
        FindGitFolder(folder) is { } git && Path.Combine(GetCommonFolder(git), "objects") is var objects
            && Directory.Exists(objects) ? objects : null;

    /// <summary>Finds the ".git" folder, or the folder that a ".git" file points to.</summary>
    private static string? FindGitFolder(string folder)
    {
        var git = Path.Combine(folder, ".git");
        if (Directory.Exists(git)) return git;
        var to = BoundedFileReader.ReadLines(git)
            .FirstOrDefault(line => line.StartsWith("gitdir:", StringComparison.Ordinal));
        return to is null ? null : Path.GetFullPath(Path.Combine(folder, to[7..].Trim()));
    }

    /// <summary>Returns the folder that a linked working tree (git-worktree(1)) shares with the main one.</summary>
    private static string GetCommonFolder(string git) =>
        BoundedFileReader.ReadLines(Path.Combine(git, "commondir")) is [{ Length: > 0 } common, ..]
            ? Path.GetFullPath(Path.Combine(git, common))
            : git;

    private static string? ReadHead(string git)
    {
        var head = BoundedFileReader.ReadLines(Path.Combine(git, "HEAD")).FirstOrDefault("");
        if (!head.StartsWith("ref:", StringComparison.Ordinal)) return ParseCommit(head);
        var reference = head[4..].Trim();
        return ParseCommit(
            BoundedFileReader.ReadLines(Path.Combine(GetCommonFolder(git), reference)).FirstOrDefault(""))
            ?? BoundedFileReader.ReadLines(Path.Combine(GetCommonFolder(git), "packed-refs"))
                .Where(line => line.EndsWith($" {reference}", StringComparison.Ordinal))
                .Select(line => ParseCommit(line.Split(' ')[0])).FirstOrDefault();
    }

    private static string? ParseCommit(string text) => ModelName.IsCommit(text.Trim()) ? text.Trim() : null;

    /// <summary>Returns the entries of an index by path; null for an unsupported format.</summary>
    internal static Dictionary<string, IndexEntry>? ParseIndex(byte[] bytes)
    {
        if (bytes.Length < 12 || !bytes.AsSpan(0, 4).SequenceEqual("DIRC"u8) || ReadUInt32(bytes, 4) is not (2 or 3))
            return null;
        var files = new Dictionary<string, IndexEntry>(StringComparer.Ordinal);
        var at = 12;
        for (var left = ReadUInt32(bytes, 8); left > 0; left--)
        {
            if (at + FixedBytes + 2 > bytes.Length) return null;
            var isExtended = (bytes[at + 60] & 0x40) != 0;
            var name = at + FixedBytes + (isExtended ? 2 : 0);
            var length = bytes.AsSpan(name).IndexOf((byte)0);
            if (length < 0) return null;
            files[Encoding.UTF8.GetString(bytes, name, length)] = new IndexEntry(
                ReadUInt32(bytes, at + 36), ReadUInt32(bytes, at + 8), Convert.ToHexStringLower(bytes, at + 40, 20),
                IsFile: ReadUInt32(bytes, at + 24) >> 12 == 8);
            // Each entry is padded with one to eight zeros.
            at += (name - at + length) / 8 * 8 + 8;
        }
        return files;
    }

    private static uint ReadUInt32(byte[] bytes, int at) => BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at));
}
