using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Reads the metadata that <c>hf download --local-dir</c> stores for each file: its commit, its Hugging Face hash and
/// the time it was written, one per line.
/// </summary>
internal static class HuggingFaceDownloadMetadata
{
    private static readonly string[] _folders = [".cache/huggingface/download", ".huggingface/download"];

    /// <summary>Whether the Hugging Face client has downloaded into a folder.</summary>
    public static bool ExistsIn(string folder) => _folders.Any(name => Directory.Exists(Path.Combine(folder, name)));

    /// <summary>Returns the commit that all scanned files come from; null if none, or if any was modified.</summary>
    public static string? FindCommit(FolderScanResult scan)
    {
        var folder = _folders.Select(name => Path.Combine(scan.Root, name)).FirstOrDefault(Directory.Exists);
        if (folder is null) return null;
        string? commit = null;
        foreach (var file in scan.Files)
        {
            if (ReadCommit(Path.Combine(folder, file.Path + ".metadata"), file) is not { } recorded) return null;
            if ((commit ??= recorded) != recorded) return null;
        }
        return commit;
    }

    private static string? ReadCommit(string path, ScannedFile file)
    {
        if (SmallFileReader.ReadLines(path) is not [var commit, _, var time, ..]) return null;
        // The Hugging Face client also allows one second of file system clock skew.
        var isUnchanged = double.TryParse(time, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
            && file.Stamp.ModifiedNs / 1e9 <= seconds + 1;
        return isUnchanged && ModelName.IsCommit(commit) ? commit : null;
    }
}
