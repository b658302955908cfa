using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>Deletes the data of model slices from disk. Only <see cref="ErasureGate"/> may use it.</summary>
/// <remarks>A file may span several slices, so a trashed slice is not moved: it is only marked in the database, and can
/// still be served or restored. Erasing it deletes each file with nothing left to keep, and punches a hole
/// (fallocate(2)) in the others. Pieces are multiples of 16 KiB, so holes are block-aligned and spare neighbouring
/// data. A file with other hard links also belongs to another model or an <c>export</c> target: no hole is punched, and
/// deleting it removes only this model's link.</remarks>
internal static class SliceEraser
{
    /// <summary>
    /// Deletes the data of <paramref name="slices"/> without touching <paramref name="kept"/>. The torrent must not be
    /// in the engine.
    /// </summary>
    /// <returns>Bytes left on disk because the volume cannot punch holes or the file has other hard links.</returns>
    /// <exception cref="IOException">The deletion failed.</exception>
    public static long Erase(
        ModelContent content, ModelDiskLayout files, string saveFolder, SliceSet slices, SliceSet kept)
    {
        var (metainfo, entry) = (content.Metainfo, content.Entry);
        var root = Path.Combine(saveFolder, metainfo.Name);
        long left = 0;
        foreach (var file in files.All.Where(f => f.Pieces > 0))
        {
            var own = entry.GetSlices(file.FirstPiece, file.Pieces).ToList();
            if (!own.Any(slices.Contains)) continue;
            var path = Path.Combine(root, file.Path);
            if (!own.Any(kept.Contains)) DiskFiles.DeleteFile(path);
            else if (DiskFiles.FileExists(path))
                left += own.Where(s => slices.Contains(s) && !kept.Contains(s))
                    .Sum(slice => PunchSlice(metainfo, entry, file, slice, path));
        }
        return left;
    }

    /// <summary>Deletes all of a model's files and any folders left empty. Other files are kept.</summary>
    /// <returns>Whether the save folder was removed.</returns>
    public static bool EraseAll(ModelContent content, ModelDiskLayout files, string saveFolder)
    {
        var root = Path.Combine(saveFolder, content.Metainfo.Name);
        if (!DiskFiles.FolderExists(saveFolder)) return true;
        // Deleting fails if the parent folder is missing, as it is for files that were never fetched.
        foreach (var path in files.All.Select(file => Path.Combine(root, file.Path)))
            if (DiskFiles.FolderExists(Path.GetDirectoryName(path)!))
                DiskFiles.DeleteFile(path);
        DiskFiles.DeleteFile(Path.Combine(saveFolder, ModelDiskLayout.SliceSizeFileName));
        var recovery = DonationStructure.GetMetadataFolder(saveFolder, content.Metainfo.Name);
        if (DiskFiles.FolderExists(recovery)) DiskFiles.DeleteTree(recovery);
        DiskFiles.DeleteFile(DonationStructure.GetScratchPath(saveFolder));
        // The engine's part files, which hold incomplete pieces.
        foreach (var parts in DiskFiles.ListFiles(saveFolder, ".*.parts")) DiskFiles.DeleteFile(parts);
        foreach (var folder in DiskFiles.FolderExists(root)
            ? DiskFiles.ListFolders(root, "*", SearchOption.AllDirectories)
                .OrderByDescending(f => f.Length).Append(root)
            : [])
            DiskFiles.DeleteIfEmpty(folder);
        DiskFiles.DeleteIfEmpty(saveFolder);
        return !DiskFiles.FolderExists(saveFolder);
    }

    private static long PunchSlice(
        Metainfo metainfo, CatalogueEntry entry, StoredModelFile file, int slice, string path)
    {
        var (first, count) = entry.GetPieceRange(slice);
        var from = Math.Max(0, first - file.FirstPiece) * metainfo.PieceLength;
        var to = Math.Min(file.Pieces, first + count - file.FirstPiece) * metainfo.PieceLength;
        if (to <= from) return 0;
        var isShared = DiskFiles.ReadMetadata(path) is { Links: > 1 };
        if (!isShared) DiskFiles.TryMakeWritable(path);
        return !isShared && DiskFiles.PunchHole(path, from, to - from) ? 0 : Math.Min(to, file.Bytes) - from;
    }
}
