using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Resolves links in a Hugging Face cache, where a snapshot consists of symbolic links into its repository's
/// <c>blobs</c> folder. A dangling link still shows where its blob belongs.
/// </summary>
internal static class HuggingFaceCacheLinkResolver
{
    /// <summary>
    /// Returns the path to write when restoring a file. If the given absolute path is a dangling link into a Hugging
    /// Face cache's <c>blobs</c> folder, this is the link's target; otherwise it is the path itself. A restore must not
    /// follow other dangling links.
    /// </summary>
    public static string ResolveDestination(string path)
    {
        if (LinuxFileSyscalls.Stat(path, followLinks: false, out _) is not { Kind: FileKind.Link }) return path;
        if (FileChangeStamp.Read(path) is not null || new FileInfo(path).LinkTarget is not { } link) return path;
        var folder = Path.GetDirectoryName(path)!;
        var target = Path.GetFullPath(Path.Combine(folder, link));
        var blobs = Path.GetDirectoryName(target);
        var repository = Path.GetDirectoryName(blobs);
        var isBlob = Path.GetFileName(blobs) == "blobs" && Directory.Exists(blobs)
            && folder.StartsWith($"{repository}/snapshots/", StringComparison.Ordinal);
        return isBlob ? target : path;
    }
}
