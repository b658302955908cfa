using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// A snapshot in a hub's cache consists of links to the folder <c>blobs</c> of the same repository. Where a blob is
/// gone, its link still says where it belongs.
/// </summary>
internal static class HubLink
{
    /// <summary>
    /// Where the bytes of a file belong: the missing blob that a link in a snapshot leads to, else the path itself. Any
    /// other link to nowhere stays in the way: what lies behind it is not the restore's to write.
    /// </summary>
    /// <param name="path">Absolute.</param>
    public static string PlaceOf(string path)
    {
        if (LinuxFiles.Stat(path, followLinks: false, out _) is not { Kind: FileKind.Link }) return path;
        if (FileStamp.Of(path) is not null || new FileInfo(path).LinkTarget is not { } link) return path;
        var folder = Path.GetDirectoryName(path)!;
        var target = Path.GetFullPath(Path.Combine(folder, link));
        var blobs = Path.GetDirectoryName(target);
        var repository = Path.GetDirectoryName(blobs);
        var isBlob = Path.GetFileName(blobs) == "blobs" && Directory.Exists(blobs)
            && folder.StartsWith($"{repository}/snapshots/", StringComparison.Ordinal);
        return isBlob ? target : path;
    }
}
