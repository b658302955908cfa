using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>
/// Finds out whether two sets of paths lead to the same files. Device and inode numbers cannot tell: a disk pool or a
/// network share shows one file under others. So a file is created in one folder, and looked for in the other.
/// </summary>
internal static class AliasProbe
{
    private const string Prefix = ".weightswarm-alias-";

    /// <summary>
    /// Whether erasing some files leaves others untouched. Files that do not exist are ignored.
    /// <paramref name="mayWriteBesideKept"/> is false for a read-only disk and for the owner's own files. Blocks.
    /// </summary>
    /// <exception cref="IOException">A disk failed, or a folder takes neither a new file nor a hard link.</exception>
    /// <exception cref="UnauthorizedAccessException">A folder is not writable.</exception>
    public static bool AreSeparate(IEnumerable<string> erased, IEnumerable<string> kept, bool mayWriteBesideKept)
    {
        var (going, staying) = (Resolve(erased), Resolve(kept));
        if (going.Count == 0 || staying.Count == 0) return true;
        if (going.Intersect(staying).Any() || ListUnlinked(going).Intersect(ListUnlinked(staying)).Any()) return false;
        // Both directions are needed: a pool shows the files of all its disks, but creates a file on only one.
        return !ShowsIn(going, staying) && !(mayWriteBesideKept && ShowsIn(staying, going));
    }

    private static List<string> Resolve(IEnumerable<string> files) =>
        [.. files.Where(DiskFiles.FileExists).Select(DiskFiles.Resolve)];

    /// <summary>Identifies the files with one hard link, which a bind mount can still show in two places.</summary>
    private static IEnumerable<(ulong, ulong)> ListUnlinked(List<string> files) =>
        files.Select(DiskFiles.ReadMetadata).OfType<FileMetadata>().Where(file => file.Links == 1)
            .Select(file => (file.Device, file.Inode));

    private static bool ShowsIn(List<string> files, List<string> others)
    {
        // A new name cannot be in any cache.
        var name = $"{Prefix}{Guid.NewGuid():N}";
        var folders = files.GroupBy(file => Path.GetDirectoryName(file)!).ToList();
        try
        {
            foreach (var folder in folders) Create(Path.Combine(folder.Key, name), folder.First());
            return others.Select(Path.GetDirectoryName).Distinct()
                .Any(folder => DiskFiles.ReadMetadata(Path.Combine(folder!, name)) is not null);
        }
        finally
        {
            // Also those that a crash has left.
            foreach (var probe in folders.SelectMany(folder => DiskFiles.ListFiles(folder.Key, Prefix + "*")))
                DiskFiles.DeleteFile(probe);
        }
    }

    private static void Create(string probe, string neighbour)
    {
        try
        {
            DiskFiles.CreateEmptyFile(probe);
        }
        catch (IOException e) when (Disk.Classify(e) == DiskError.Full)
        {
            if (!DiskFiles.TryHardLink(neighbour, probe, DiskFiles.GetLength(neighbour))) throw;
        }
    }
}
