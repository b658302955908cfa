using System.Collections.Immutable;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Some programs keep a model's files under other names than the model has for them. A folder of links below the state
/// folder gives them those names, and is served in place as if it were the owner's; nothing is copied or written.
/// </summary>
internal static class PlacedFiles
{
    private const int NameLetters = 16;

    /// <summary>Makes the folder; the same files have the same one.</summary>
    /// <param name="state">Under which it lies.</param>
    /// <param name="files">Path in the model, and on the disk; that is empty for an empty file.</param>
    /// <returns>Its absolute path.</returns>
    public static string Make(StateFolder state, ImmutableSortedDictionary<string, string> files)
    {
        var list = string.Concat(files.Select(file => $"{file.Key}\0{file.Value}\0"));
        var name = Hash256.Of(Encoding.UTF8.GetBytes(list)).ToString()[..NameLetters];
        var folder = Path.Combine(FolderOf(state), name);
        foreach (var (path, place) in files)
        {
            var link = Path.Combine(folder, path);
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            if (new FileInfo(link) is not { Exists: false, LinkTarget: null }) continue;
            if (place.Length > 0) File.CreateSymbolicLink(link, place);
            else File.Create(link).Dispose();
        }
        return folder;
    }

    /// <summary>Deletes such a folder, and never what its links lead to; any other folder is left alone.</summary>
    public static void Remove(StateFolder state, string folder)
    {
        if (IsOne(state, folder) && Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    /// <summary>Where the owner sees the files: of such a folder that in which the first of them lies.</summary>
    public static string OwnersFolder(StateFolder state, string folder)
    {
        if (!IsOne(state, folder) || !Directory.Exists(folder)) return folder;
        var target = Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => new FileInfo(file).LinkTarget).FirstOrDefault(target => target is not null);
        return Path.GetDirectoryName(target) ?? folder;
    }

    /// <summary>The absolute paths of the owner's files from which a model is served in place.</summary>
    public static HashSet<string> ListPlaces(StateFolder state, LocalModel local)
    {
        var isPlaced = IsOne(state, local.Key.Folder);
        return [.. local.Files.Select(file => Path.Combine(local.Key.Folder, file.Path))
            .Select(path => isPlaced ? new FileInfo(path).LinkTarget ?? path : path)];
    }

    private static bool IsOne(StateFolder state, string folder) => Path.GetDirectoryName(folder) == FolderOf(state);

    // As the scan of a folder gives it, whatever links lead to the state folder.
    private static string FolderOf(StateFolder state) => Path.Combine(Posix.RealPath(state.FolderPath), "adopted");
}
