namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// What the hub's own client keeps of downloads into a folder: .cache/huggingface/download/NAME.ETAG.incomplete. It
/// stays there when a later download succeeds, so it tells only of a file that is not there.
/// </summary>
internal static class HubLeftover
{
    private const string Folder = ".cache/huggingface/download/";
    private const string Ending = ".incomplete";
    private const int ShortestTag = 40;

    /// <summary>Whether a path is one.</summary>
    public static bool IsOne(string path) =>
        FolderAt(path) >= 0 && path.EndsWith(Ending, StringComparison.Ordinal);

    /// <summary>The path of the file that was being fetched; null where the name is only a hash, as of late.</summary>
    public static string? FileOf(string path)
    {
        var at = FolderAt(path);
        if (!IsOne(path)) return null;
        var name = path[(at + Folder.Length)..^Ending.Length];
        var dot = name.LastIndexOf('.');
        if (dot <= 0 || name.Length - dot - 1 < ShortestTag) return null;
        // A name without a dot of its own is the hash of one.
        var file = name[..dot];
        return file.Contains('.', StringComparison.Ordinal) ? path[..at] + file : null;
    }

    private static int FolderAt(string path)
    {
        var at = path.IndexOf(Folder, StringComparison.Ordinal);
        return at == 0 || at > 0 && path[at - 1] == '/' ? at : -1;
    }
}
