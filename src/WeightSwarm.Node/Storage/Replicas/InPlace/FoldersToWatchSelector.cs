using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// A folder (absolute path) watched for changes to the user's own seeded files. <c>Name</c> limits the watch to one
/// subfolder; if it is empty, everything in the folder is watched.
/// </summary>
internal sealed record WatchedFolder(string Path, string Name, bool IsRecursive);

/// <summary>Selects the folders to watch for changes to the user's own files that this node seeds.</summary>
internal static class FoldersToWatchSelector
{

    /// <summary>Returns the folders to watch for file changes, up to the maximum number of watches.</summary>
    public static HashSet<WatchedFolder> List(IEnumerable<LocalModelFolder> locals) =>
    [
        .. locals.SelectMany(local => InPlaceModelFiles.GetDisk(local.Key.Folder, local.Files).RunOr(
                [], () => List(local).ToList()))
            .Distinct().Take(FileDescriptorBudget.Current.FolderWatchers),
    ];

    private static IEnumerable<WatchedFolder> List(LocalModelFolder local)
    {
        var folder = local.Key.Folder;
        // Recurse only when needed: the parent folder of a single file may be an entire disk.
        yield return new WatchedFolder(
            folder, "", local.Files.Any(file => file.Path.Contains('/', StringComparison.Ordinal)));
        if (Path.GetDirectoryName(folder) is { } parent)
            yield return new WatchedFolder(parent, Path.GetFileName(folder), IsRecursive: false);
        foreach (var file in local.Files)
            if (GetTargetFolder(Path.Combine(folder, file.Path)) is { } target)
                yield return new WatchedFolder(target, "", IsRecursive: false);
    }

    private static string? GetTargetFolder(string path)
    {
        try
        {
            return DiskFiles.FollowLinks(path) is { } target
                ? Path.GetDirectoryName(target)
                : null;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return null;
        }
    }
}
