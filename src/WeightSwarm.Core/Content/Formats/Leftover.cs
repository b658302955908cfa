namespace WeightSwarm.Core.Content.Formats;

/// <summary>What a download that did not finish leaves: its notes, or the part that has come.</summary>
/// <param name="Path">Relative.</param>
/// <param name="Whole">The path that the file has once it is whole; null where the name does not tell.</param>
internal sealed record Leftover(string Path, string? Whole)
{
    // aria2, browsers, BitTorrent clients, wget's and curl's wrappers, WinSCP, Thunder, rclone, gsutil, lftp.
    private static readonly string[] _endings =
    [
        ".aria2", ".part", ".partial", ".crdownload", ".!qb", ".!ut", ".!bt", ".bc!", ".jc!", ".!sync", ".incomplete",
        ".downloading", ".opdownload", ".filepart", ".dtapart", ".fdmdownload", ".td.cfg", ".xltd", ".xltd.cfg",
        ".ytdl", ".az!", ".part.met", ".unfinished", ".getright", ".lftp-pget-status", "_.gstmp", "-partial", ".icloud",
    ];

    // Names of other things, too: they tell only of weights, and of a file that stands beside them.
    private static readonly string[] _vague = [".tmp", ".temp", ".download", ".st"];

    // Folders in which programs keep what they are still fetching.
    private static readonly string[] _folders = ["._____temp", ".rsync-partial", ".~tmp~"];

    /// <summary>Reads a name; null for one that no downloader gives.</summary>
    /// <param name="path">Relative, '/' between segments.</param>
    /// <param name="exists">Whether there is a file or folder of that path.</param>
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

    /// <summary>The faults of all files of which such a name says that they are not whole.</summary>
    /// <param name="paths">All names in the folder, whether they are taken or not.</param>
    public static IEnumerable<Fault> Faults(IReadOnlyCollection<string> paths)
    {
        var known = new SortedSet<string>(paths, StringComparer.Ordinal);
        foreach (var path in paths) AddFolders(path, known);
        foreach (var path in paths)
        {
            // What the hub's client left there says nothing of files that came whole later.
            if (HubLeftover.IsOne(path)) continue;
            if (Parse(path, known.Contains) is not { } left) continue;
            yield return left.Whole is { } whole && known.Contains(whole)
                ? Fault.OfFile(whole, $"'{path}' beside it says that its download has not finished")
                : Fault.OfFile(path, "it is what a download that has not finished left");
        }
    }

    private static void AddFolders(string path, SortedSet<string> known)
    {
        var end = path.LastIndexOf('/');
        while (end > 0 && known.Add(path[..end])) end = path.LastIndexOf('/', end - 1);
    }

    private static string? Without(string name, string ending) =>
        name.EndsWith(ending, StringComparison.OrdinalIgnoreCase) ? name[..^ending.Length] : null;

    /// <summary>Ollama's parts of a download: sha256-HASH-partial-7.</summary>
    private static bool IsNumberedPart(string name)
    {
        var at = name.LastIndexOf("-partial-", StringComparison.Ordinal);
        return at > 0 && name[(at + "-partial-".Length)..].All(char.IsAsciiDigit);
    }

    /// <summary>Some write a word before the name, too.</summary>
    private static string Bare(string name)
    {
        const string studio = "downloading_";
        if (name.StartsWith(studio, StringComparison.Ordinal)) return name[studio.Length..];
        // iCloud keeps '.NAME.icloud' in place of what it has moved away.
        return name.Length > 1 && name[0] == '.' ? name[1..] : name;
    }

    /// <summary>Syncthing's .syncthing.NAME.tmp, and rsync's .NAME.a1B2c3.</summary>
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
        // A word of small letters is a name, such as '.a.json.backup'.
        var last = name[(dot + 1)..];
        return last.All(char.IsAsciiLetterOrDigit) && !last.All(char.IsAsciiLetterLower) ? name[1..dot] : null;
    }

    private static Leftover? InFolder(string path)
    {
        // Safari fetches NAME into a folder NAME.download.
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
