using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Maps files that another program stores under different names to their names in the model, using a folder of symbolic
/// links under the state folder. That folder is served in place, and the program's files are never copied or written.
/// It also holds the model's small files that the program lacks.
/// </summary>
public static class ModelSymlinkFolders
{
    private const int NameLength = 16;
    private const string RootName = "adopted";

    /// <summary>
    /// Creates a folder of symbolic links to a model's files, and returns its absolute path. The same files always
    /// yield the same folder. <paramref name="files"/> maps each path in the model to its path on disk; an empty string
    /// there creates an empty file instead of a link. A folder to which a model's other files will be added needs that
    /// <paramref name="model"/>, so that it is not shared with another.
    /// </summary>
    public static string Create(
        StateFolder state, ImmutableSortedDictionary<string, string> files, Hash256? model = null)
    {
        var list = string.Concat(files.Select(file => $"{file.Key}\0{file.Value}\0")) + model;
        var folder = GetPath(state, Hash256.Compute(Encoding.UTF8.GetBytes(list)));
        foreach (var (path, place) in files)
        {
            var link = Path.Combine(folder, path);
            DiskFiles.CreateFolder(Path.GetDirectoryName(link)!);
            if (DiskFiles.ReadMetadata(link) is not null) continue;
            if (place.Length > 0) DiskFiles.CreateSymbolicLink(link, place);
            else ScratchFiles.Touch(link);
        }
        return folder;
    }

    /// <summary>Returns the path of the folder that is named after a hash, such as a model's ID.</summary>
    public static string GetPath(StateFolder state, Hash256 name) =>
        Path.Combine(GetRoot(state), $"{name}"[..NameLength]);

    /// <summary>
    /// Deletes a generated folder of symbolic links, but not the files that they point to. Does nothing if this class
    /// did not create the folder.
    /// </summary>
    public static void Remove(StateFolder state, string folder)
    {
        if (IsLinkFolder(state, folder)) ScratchFiles.DeleteFolder(folder);
    }

    /// <summary>
    /// Returns the folder that the user knows the files by, for messages. For a generated folder of symbolic links,
    /// that is the folder that the first link points into; any other folder is returned unchanged.
    /// </summary>
    public static string GetOwnerFolder(StateFolder state, string folder)
    {
        if (!IsLinkFolder(state, folder) || !DiskFiles.FolderExists(folder)) return folder;
        // Listing a folder follows its links.
        var target = Disk.Of(folder).RunOr(null, () => DiskFiles
            .ListFiles(folder, "*", SearchOption.AllDirectories)
            .Select(DiskFiles.ReadLink).FirstOrDefault(target => target is not null));
        return Path.GetDirectoryName(target) ?? folder;
    }

    /// <summary>The absolute paths of the user's files from which a model is served in place.</summary>
    public static HashSet<string> ListSourcePaths(StateFolder state, LocalModelFolder local)
    {
        var isLinkFolder = IsLinkFolder(state, local.Key.Folder);
        return [.. local.Files.Select(file => Path.Combine(local.Key.Folder, file.Path))
            .Select(path => isLinkFolder ? DiskFiles.ReadLink(path) ?? path : path)];
    }

    /// <summary>Corrects the link folders' paths in the database after the state folder was moved or copied.</summary>
    internal static void FollowStateFolder(StateFolder state, LocalModelFolderStore models)
    {
        var root = GetRoot(state);
        if (!DiskFiles.FolderExists(root)) return;
        foreach (var key in models.List().Where(local => local.InPlace).Select(local => local.Key))
            if (Path.Combine(root, Path.GetFileName(key.Folder)) is var folder && folder != key.Folder
                && Path.GetFileName(Path.GetDirectoryName(key.Folder)) == Path.GetFileName(root)
                && DiskFiles.FolderExists(folder))
                models.Move(key, folder);
    }

    /// <summary>
    /// Returns the folder that the first link among <paramref name="files"/> points into, without following it; null
    /// unless <paramref name="folder"/> is a generated folder of symbolic links.
    /// </summary>
    internal static string? FindTargetFolder(string folder, IEnumerable<string> files) =>
        folder.Split('/') is not [.., RootName, { Length: NameLength }] ? null : Path.GetDirectoryName(files
            .Select(file => DiskFiles.ReadLink(Path.Combine(folder, file))).FirstOrDefault(to => to is not null));

    internal static bool IsLinkFolder(StateFolder state, string folder) =>
        Path.GetDirectoryName(folder) == GetRoot(state);

    // Resolve symbolic links, to match the paths that a folder scan returns.
    private static string GetRoot(StateFolder state) => Path.Combine(DiskFiles.Resolve(state.FolderPath), RootName);
}
