using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Tests.Support;

/// <summary>A model on the test hub: a folder of files and the metadata that the hub reports for it.</summary>
/// <param name="Name">The repository's name.</param>
/// <param name="Folder">All files of this commit. Each commit of a history needs its own folder.</param>
/// <param name="Parent">The previous commit. The hub lists commits and tags only if there is a parent or a tag.</param>
/// <param name="Message">The commit's message.</param>
internal sealed record HubRepository(
    string Name, string Folder, HubRepository? Parent = null, string Message = HubGit.DefaultMessage)
{
    // Cached, because hashing large files for every listing is slow.
    private static readonly ConcurrentDictionary<(string File, long Bytes, DateTime Written), Lazy<object>> _entries =
        new();

    // Largest file stored in git itself. Larger files use LFS and are listed with their SHA-256.
    private const int MaxGitFileBytes = 10_000;

    /// <summary>40 hexadecimal digits, determined by the files.</summary>
    public string Commit { get; init; } = HubGit.Create(Folder, GetGitBlob, Parent, Message);

    /// <summary>The Git tags that point to this commit.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    public bool HasHistory => Parent is not null || Tags.Count > 0;

    /// <summary>The hub's own id, which survives a rename; empty if it has none.</summary>
    public string Id { get; init; } = "";

    /// <summary>The card's licence; empty for none.</summary>
    public string Licence { get; init; } = "apache-2.0";

    public bool IsPrivate { get; init; }

    public bool IsGated { get; init; }

    public bool IsDisabled { get; init; }

    public bool ServesGit { get; init; } = true;

    public int Likes { get; init; }

    /// <summary>The time of the commit. That of the first commit is also the repository's creation.</summary>
    public DateTimeOffset Modified { get; init; } = Parent?.NextCommitTime ?? DateTimeOffset.UnixEpoch.AddYears(54);

    public DateTimeOffset NextCommitTime => Modified.AddHours(1);

    public IReadOnlyList<string> Paths { get; } =
    [
        .. Directory.EnumerateFiles(Folder, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Folder, path)).Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns this commit and its ancestors, newest first.</summary>
    public IEnumerable<HubRepository> GetHistory()
    {
        for (var commit = this; commit is not null; commit = commit.Parent) yield return commit;
    }

    /// <summary>Finds a commit of the history by its id, a tag, or "main".</summary>
    public HubRepository? FindRevision(string revision) => revision == "main"
        ? this
        : GetHistory().FirstOrDefault(commit => commit.Commit == revision || commit.Tags.Contains(revision));

    private Dictionary<string, byte[]>? Contents { get; init; }

    /// <summary>Returns a commit whose files are read once, instead of for each request.</summary>
    public HubRepository KeepInMemory() => this with { Contents = Paths.ToDictionary(path => path, Read) };

    /// <summary>Returns a commit whose files read as empty, for a handler that streams them from disk itself.</summary>
    public HubRepository WithoutContents() =>
        this with { Contents = Paths.ToDictionary(path => path, _ => Array.Empty<byte>()) };

    public byte[] Read(string path) => Contents?[path] ?? File.ReadAllBytes(Path.Combine(Folder, path));

    public bool IsLarge(string path) => IsLargeFile(Path.Combine(Folder, path));

    public object GetInfo() => new Dictionary<string, object>
    {
        ["_id"] = Id,
        ["id"] = DatasetName.GetId(Name),
        ["sha"] = Commit,
        ["private"] = IsPrivate,
        ["gated"] = IsGated ? "auto" : false,
        ["disabled"] = IsDisabled,
        ["likes"] = Likes,
        ["createdAt"] = GetHistory().Last().Modified.UtcDateTime,
        ["lastModified"] = Modified.UtcDateTime,
        ["tags"] = Licence.Length == 0 ? [] : new[] { $"license:{Licence}" },
        ["cardData"] = new { license = Licence.Length == 0 ? null : Licence },
        ["siblings"] = Paths.Select(path => new { rfilename = path }),
    };

    public object GetEntry(string path)
    {
        var file = new FileInfo(Path.Combine(Folder, path));
        return _entries.GetOrAdd((file.FullName, file.Length, file.LastWriteTimeUtc), _ => new(() => CreateEntry(path)))
            .Value;
    }

    private object CreateEntry(string path)
    {
        var file = Path.Combine(Folder, path);
        var (blob, size) = (GetGitBlob(file), new FileInfo(file).Length);
        if (!IsLarge(path)) return new { type = "file", oid = ComputeGitId(blob), size, path };
        return new
        {
            type = "file",
            oid = ComputeGitId(blob),
            size,
            lfs = new { oid = ComputeSha256(file), size, pointerSize = blob.Length },
            xetHash = new string('5', 64),
            path,
        };
    }

    private static string ComputeGitId(byte[] content) => Convert.ToHexStringLower(
        Sha1.Compute([.. Encoding.ASCII.GetBytes($"blob {content.Length}\0"), .. content]));

    private static bool IsLargeFile(string path) => new FileInfo(path).Length > MaxGitFileBytes;

    private static byte[] GetGitBlob(string path) => !IsLargeFile(path) ? File.ReadAllBytes(path)
        : Encoding.ASCII.GetBytes(
            "version https://git-lfs.github.com/spec/v1\n"
            + $"oid sha256:{ComputeSha256(path)}\nsize {new FileInfo(path).Length}\n");

    private static string ComputeSha256(string path)
    {
        using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(SHA256.HashData(file));
    }
}
