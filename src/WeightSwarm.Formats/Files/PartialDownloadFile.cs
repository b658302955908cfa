using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// A control file or partial file left by an unfinished download. <paramref name="TargetPath"/> is the finished file's
/// relative path, or null if the name does not reveal it.
/// </summary>
internal sealed record PartialDownloadFile(string? TargetPath)
{
    // Suffixes of aria2, browsers, BitTorrent clients, wget and curl wrappers, WinSCP, Thunder, rclone, gsutil, lftp.
    private static readonly string[] _suffixes =
    [
        ".aria2", ".part", ".partial", ".crdownload", ".!qb", ".!ut", ".!bt", ".bc!", ".jc!", ".!sync", ".incomplete",
        ".downloading", ".opdownload", ".filepart", ".dtapart", ".fdmdownload", ".td.cfg", ".xltd", ".xltd.cfg",
        ".ytdl", ".az!", ".part.met", ".unfinished", ".getright", ".lftp-pget-status", "_.gstmp", "-partial", ".icloud",
    ];

    // Ambiguous suffixes. They count only after a weights name or the name of an existing file.
    private static readonly string[] _ambiguousSuffixes = [".tmp", ".temp", ".download", ".st"];

    // Folders in which programs keep downloads in progress.
    private static readonly string[] _folders = ["._____temp", ".rsync-partial", ".~tmp~"];

    /// <summary>
    /// Recognises a partial download by its relative, '/'-separated path; returns null for other files.
    /// <paramref name="exists"/> must report both files and folders.
    /// </summary>
    public static PartialDownloadFile? Parse(string path, Func<string, bool> exists)
    {
        var name = ModelPath.GetFileName(path);
        var folder = path[..^name.Length];
        foreach (var suffix in _suffixes)
            if (StripSuffix(name, suffix) is { } target)
                return new PartialDownloadFile(target.Length == 0 ? null : folder + StripPrefix(target));
        if (IsNumberedPart(name)) return new PartialDownloadFile(TargetPath: null);
        if (ParseSyncTempName(name) is { } synced) return new PartialDownloadFile(folder + synced);
        foreach (var suffix in _ambiguousSuffixes)
            if (StripSuffix(name, suffix) is { Length: > 0 } target
                && (exists(folder + target) || ModelFileNames.IsWeightsName(target)))
                return new PartialDownloadFile(folder + target);
        return ParseTempFolder(path);
    }

    /// <summary>
    /// Returns an error for each unfinished download in a folder, recognised by the names of the temporary files that
    /// download tools leave. Pass all paths in the folder, including those excluded from the model.
    /// </summary>
    public static IEnumerable<FormatError> FindErrors(IReadOnlyCollection<string> paths)
    {
        var known = new SortedSet<string>(paths, StringComparer.Ordinal);
        foreach (var path in paths) AddFolders(path, known);
        foreach (var path in paths)
        {
            // The Hugging Face client leaves these behind even if the file was completed later.
            if (HubPartialDownload.IsMatch(path)) continue;
            if (Parse(path, known.Contains) is not { } partial) continue;
            yield return partial.TargetPath is { } target && known.Contains(target)
                ? FormatError.ForFile(
                    target, $"the download has not finished: its temporary file '{path}' still exists")
                : FormatError.ForFile(path, "the file is left over from an unfinished download");
        }
    }

    private static void AddFolders(string path, SortedSet<string> known)
    {
        var end = path.LastIndexOf('/');
        while (end > 0 && known.Add(path[..end])) end = path.LastIndexOf('/', end - 1);
    }

    private static string? StripSuffix(string name, string suffix) =>
        name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase) ? name[..^suffix.Length] : null;

    /// <summary>Matches Ollama's download chunks, such as sha256-HASH-partial-7.</summary>
    private static bool IsNumberedPart(string name)
    {
        var at = name.LastIndexOf("-partial-", StringComparison.Ordinal);
        return at > 0 && name[(at + "-partial-".Length)..].All(char.IsAsciiDigit);
    }

    private static string StripPrefix(string name)
    {
        const string studio = "downloading_";
        if (name.StartsWith(studio, StringComparison.Ordinal)) return name[studio.Length..];
        // iCloud leaves '.NAME.icloud' in place of a file it has offloaded.
        return name.Length > 1 && name[0] == '.' ? name[1..] : name;
    }

    /// <summary>Extracts NAME from Syncthing's .syncthing.NAME.tmp or rsync's .NAME.a1B2c3.</summary>
    private static string? ParseSyncTempName(string name)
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

    private static PartialDownloadFile? ParseTempFolder(string path)
    {
        // Safari downloads NAME into a folder called NAME.download.
        const string safari = ".download/";
        var end = path.IndexOf(safari, StringComparison.OrdinalIgnoreCase);
        if (end > 0 && ModelFileNames.IsWeightsName(path[..end]))
            return new PartialDownloadFile(path[..end]);
        foreach (var folder in _folders)
        {
            var at = path.IndexOf(folder + "/", StringComparison.Ordinal);
            if (at == 0 || (at > 0 && path[at - 1] == '/'))
                return new PartialDownloadFile(path[..at] + path[(at + folder.Length + 1)..]);
        }
        return null;
    }
}

/// <summary>
/// Recognises the Hugging Face client's partial downloads: .cache/huggingface/download/NAME.ETAG.incomplete. They
/// remain after a later download succeeds, so they matter only if the target file is missing.
/// </summary>
internal static class HubPartialDownload
{
    private const string Folder = ".cache/huggingface/download/";
    private const string Suffix = ".incomplete";
    private const int MinEtagLength = 40;

    public static bool IsMatch(string path) =>
        FindCacheFolder(path) >= 0 && path.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Returns the download's target path, or null if the name is only a hash, as in newer clients.</summary>
    public static string? GetTargetPath(string path)
    {
        var at = FindCacheFolder(path);
        if (!IsMatch(path)) return null;
        var name = path[(at + Folder.Length)..^Suffix.Length];
        var dot = name.LastIndexOf('.');
        if (dot <= 0 || name.Length - dot - 1 < MinEtagLength) return null;
        // A name without a dot is the hash of a file name.
        var file = name[..dot];
        return file.Contains('.', StringComparison.Ordinal) ? path[..at] + file : null;
    }

    private static int FindCacheFolder(string path)
    {
        var at = path.IndexOf(Folder, StringComparison.Ordinal);
        return at == 0 || (at > 0 && path[at - 1] == '/') ? at : -1;
    }
}
