namespace WeightSwarm.Core.Content.Formats;

/// <summary>A control file or partial file left by an unfinished download.</summary>
/// <param name="Path">Relative path.</param>
/// <param name="Whole">Path of the finished file; null if the name does not reveal it.</param>
internal sealed record Leftover(string Path, string? Whole)
{
    // Suffixes of aria2, browsers, BitTorrent clients, wget and curl wrappers, WinSCP, Thunder, rclone, gsutil, lftp.
    private static readonly string[] _endings =
    [
        ".aria2", ".part", ".partial", ".crdownload", ".!qb", ".!ut", ".!bt", ".bc!", ".jc!", ".!sync", ".incomplete",
        ".downloading", ".opdownload", ".filepart", ".dtapart", ".fdmdownload", ".td.cfg", ".xltd", ".xltd.cfg",
        ".ytdl", ".az!", ".part.met", ".unfinished", ".getright", ".lftp-pget-status", "_.gstmp", "-partial", ".icloud",
    ];

    // Ambiguous suffixes. They count only after a weights name or the name of an existing file.
    private static readonly string[] _vague = [".tmp", ".temp", ".download", ".st"];

    // Folders in which programs keep downloads in progress.
    private static readonly string[] _folders = ["._____temp", ".rsync-partial", ".~tmp~"];

    /// <summary>Recognises a partial download by its name. Returns null for other names.</summary>
    /// <param name="path">Relative path with '/' separators.</param>
    /// <param name="exists">Returns whether a file or folder exists at a path.</param>
    public static Leftover? Parse(string path, Func<string, bool> exists)
    {
        var name = path[(path.LastIndexOf('/') + 1)..];
        var folder = path[..^name.Length];
        foreach (var ending in _endings)
            if (Without(name, ending) is { } whole)
                return new Leftover(path, whole.Length == 0 ? null : folder + Bare(whole));
        if (IsNumberedPart(name)) return new Leftover(path, null);
        if (Synced(name) is { } synced) return new Leftover(path, folder + synced);
        foreach (var ending in _vague)
            if (Without(name, ending) is { Length: > 0 } whole
                && (exists(folder + whole) || FileForms.IsWeightsName(whole)))
                return new Leftover(path, folder + whole);
        return InFolder(path);
    }

    /// <summary>Returns an error for each file that a partial download's name shows to be incomplete.</summary>
    /// <param name="paths">All paths in the folder, including those excluded from the model.</param>
    public static IEnumerable<Fault> Faults(IReadOnlyCollection<string> paths)
    {
        var known = new SortedSet<string>(paths, StringComparer.Ordinal);
        foreach (var path in paths) AddFolders(path, known);
        foreach (var path in paths)
        {
            // The Hugging Face client leaves these behind even if the file was completed later.
            if (HubLeftover.IsOne(path)) continue;
            if (Parse(path, known.Contains) is not { } left) continue;
            yield return left.Whole is { } whole && known.Contains(whole)
                ? Fault.OfFile(whole, $"'{path}' next to it shows that its download has not finished")
                : Fault.OfFile(path, "it was left by a download that has not finished");
        }
    }

    private static void AddFolders(string path, SortedSet<string> known)
    {
        var end = path.LastIndexOf('/');
        while (end > 0 && known.Add(path[..end])) end = path.LastIndexOf('/', end - 1);
    }

    private static string? Without(string name, string ending) =>
        name.EndsWith(ending, StringComparison.OrdinalIgnoreCase) ? name[..^ending.Length] : null;

    /// <summary>Matches Ollama's download chunks, such as sha256-HASH-partial-7.</summary>
    private static bool IsNumberedPart(string name)
    {
        var at = name.LastIndexOf("-partial-", StringComparison.Ordinal);
        return at > 0 && name[(at + "-partial-".Length)..].All(char.IsAsciiDigit);
    }

    /// <summary>Removes the prefix that some downloaders add.</summary>
    private static string Bare(string name)
    {
        const string studio = "downloading_";
        if (name.StartsWith(studio, StringComparison.Ordinal)) return name[studio.Length..];
        // iCloud leaves '.NAME.icloud' in place of a file it has offloaded.
        return name.Length > 1 && name[0] == '.' ? name[1..] : name;
    }

    /// <summary>Extracts NAME from Syncthing's .syncthing.NAME.tmp or rsync's .NAME.a1B2c3.</summary>
    private static string? Synced(string name)
    {
        foreach (var start in (string[])[".syncthing.", "~syncthing~"])
            if (name.StartsWith(start, StringComparison.Ordinal) && name.EndsWith(".tmp", StringComparison.Ordinal)
                && name.Length > start.Length + 4)
                return name[start.Length..^4];
        const int random = 6;
        var dot = name.Length - random - 1;
        if (dot < 2 || name[0] != '.' || name[dot] != '.' || !name[1..dot].Contains('.', StringComparison.Ordinal))
            return null;
        // An all-lower-case suffix is an ordinary name, such as '.a.json.backup'.
        var last = name[(dot + 1)..];
        return last.All(char.IsAsciiLetterOrDigit) && !last.All(char.IsAsciiLetterLower) ? name[1..dot] : null;
    }

    private static Leftover? InFolder(string path)
    {
        // Safari downloads NAME into a folder called NAME.download.
        const string safari = ".download/";
        var end = path.IndexOf(safari, StringComparison.OrdinalIgnoreCase);
        if (end > 0 && FileForms.IsWeightsName(path[..end])) return new Leftover(path, path[..end]);
        foreach (var folder in _folders)
        {
            var at = path.IndexOf(folder + "/", StringComparison.Ordinal);
            if (at == 0 || at > 0 && path[at - 1] == '/')
                return new Leftover(path, path[..at] + path[(at + folder.Length + 1)..]);
        }
        return null;
    }
}
