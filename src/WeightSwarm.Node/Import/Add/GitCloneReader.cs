using System.Buffers.Binary;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Reads a Git clone's remote URL, and checks whether its files still match the commit, by parsing the .git folder
/// instead of running git. See gitformat-index(5) and gitrepository-layout(5).
/// </summary>
internal static class GitCloneReader
{
    private const int FixedBytes = 62;

    public static string? ReadRemote(string folder)
    {
        if (FindGitFolder(folder) is not { } git) return null;
        var isOrigin = false;
        foreach (var line in SmallFileReader.ReadLines(Path.Combine(GetCommonFolder(git), "config")))
        {
            if (line.StartsWith('[')) isOrigin = line == "[remote \"origin\"]";
            else if (isOrigin && line.Split('=', 2) is [var key, var url] && key.Trim() == "url") return url.Trim();
        }
        return null;
    }

    /// <summary>Returns the checked-out commit if the scanned files are unmodified, otherwise null.</summary>
    public static string? FindCommit(FolderScanResult scan)
    {
        if (FindGitFolder(scan.Root) is not { } git || ReadHead(git) is not { } commit) return null;
        var index = ReadIndex(Path.Combine(git, "index"));
        return index is not null && scan.Files.All(file =>
            index.TryGetValue(file.Path, out var seen) && seen.Bytes == (uint)file.Bytes &&
            seen.ModifiedSeconds == (uint)(file.Stamp.ModifiedNs / 1_000_000_000))
            ? commit
            : null;
    }

    /// <summary>Lists the paths in the Git index, checked out or not; null if the folder is not a clone.</summary>
    public static IEnumerable<string>? ListFiles(string folder) =>
        FindGitFolder(folder) is { } git ? ReadIndex(Path.Combine(git, "index"))?.Keys : null;

    /// <summary>Returns the clone's objects folder; null if the folder is not a clone.</summary>
    public static string? FindObjectsFolder(string folder) =>
        FindGitFolder(folder) is { } git && Path.Combine(GetCommonFolder(git), "objects") is var objects
            && Directory.Exists(objects) ? objects : null;

    /// <summary>Finds the ".git" folder, or the folder that a ".git" file points to.</summary>
    private static string? FindGitFolder(string folder)
    {
        var git = Path.Combine(folder, ".git");
        if (Directory.Exists(git)) return git;
        var to = SmallFileReader.ReadLines(git)
            .FirstOrDefault(line => line.StartsWith("gitdir:", StringComparison.Ordinal));
        return to is null ? null : Path.GetFullPath(Path.Combine(folder, to[7..].Trim()));
    }

    /// <summary>Returns the folder that a linked working tree (git-worktree(1)) shares with the main one.</summary>
    private static string GetCommonFolder(string git) =>
        SmallFileReader.ReadLines(Path.Combine(git, "commondir")) is [{ Length: > 0 } common, ..]
            ? Path.GetFullPath(Path.Combine(git, common))
            : git;

    private static string? ReadHead(string git)
    {
        var head = SmallFileReader.ReadLines(Path.Combine(git, "HEAD")).FirstOrDefault("");
        if (!head.StartsWith("ref:", StringComparison.Ordinal)) return ParseCommit(head);
        var reference = head[4..].Trim();
        return ParseCommit(SmallFileReader.ReadLines(Path.Combine(GetCommonFolder(git), reference)).FirstOrDefault(""))
            ?? SmallFileReader.ReadLines(Path.Combine(GetCommonFolder(git), "packed-refs"))
                .Where(line => line.EndsWith($" {reference}", StringComparison.Ordinal))
                .Select(line => ParseCommit(line.Split(' ')[0])).FirstOrDefault();
    }

    private static string? ParseCommit(string text) => ModelName.IsCommit(text.Trim()) ? text.Trim() : null;

    /// <summary>Reads each file's size and modification time from the index; null for an unsupported format.</summary>
    private static Dictionary<string, (uint Bytes, uint ModifiedSeconds)>? ReadIndex(string path) =>
        ParseIndex(SmallFileReader.ReadBytes(path));

    internal static Dictionary<string, (uint Bytes, uint ModifiedSeconds)>? ParseIndex(byte[] bytes)
    {
        if (bytes.Length < 12 || !bytes.AsSpan(0, 4).SequenceEqual("DIRC"u8) || ReadUInt32(bytes, 4) is not (2 or 3))
            return null;
        var files = new Dictionary<string, (uint, uint)>(StringComparer.Ordinal);
        var at = 12;
        for (var left = ReadUInt32(bytes, 8); left > 0; left--)
        {
            if (at + FixedBytes + 2 > bytes.Length) return null;
            var isExtended = (bytes[at + 60] & 0x40) != 0;
            var name = at + FixedBytes + (isExtended ? 2 : 0);
            var length = bytes.AsSpan(name).IndexOf((byte)0);
            if (length < 0) return null;
            files[Encoding.UTF8.GetString(bytes, name, length)] =
                (ReadUInt32(bytes, at + 36), ReadUInt32(bytes, at + 8));
            // Each entry is padded with one to eight zeros.
            at += (name - at + length) / 8 * 8 + 8;
        }
        return files;
    }

    private static uint ReadUInt32(byte[] bytes, int at) => BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at));
}
