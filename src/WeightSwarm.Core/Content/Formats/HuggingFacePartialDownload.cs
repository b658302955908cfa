namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Recognises the Hugging Face client's partial downloads: .cache/huggingface/download/NAME.ETAG.incomplete. They
/// remain after a later download succeeds, so they matter only if the target file is missing.
/// </summary>
internal static class HuggingFacePartialDownload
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
        return at == 0 || at > 0 && path[at - 1] == '/' ? at : -1;
    }
}
