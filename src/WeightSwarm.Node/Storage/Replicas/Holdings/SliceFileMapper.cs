using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Maps between slices and files. Files start on piece boundaries, so each piece is in one file.</summary>
internal static class SliceFileMapper
{
    /// <summary>Flushes a slice's files and their parent folders, so that writes survive a power failure.</summary>
    /// <exception cref="IOException">A file is missing, or the disk is faulty.</exception>
    public static void Sync(StoredModel model, int slice)
    {
        var root = model.Root;
        var folders = new SortedSet<string>(StringComparer.Ordinal) { Path.GetDirectoryName(root)!, root };
        var (first, count) = model.Content.Entry.GetPieceRange(slice);
        var files = model.Files.GetFiles(first, count).Select(file => Path.Combine(root, file.Path)).ToList();
        foreach (var path in files)
            for (var folder = Path.GetDirectoryName(path)!; folders.Add(folder) && folder.Length > root.Length;)
                folder = Path.GetDirectoryName(folder)!;
        DiskFiles.FlushAll(files, folders);
    }

    /// <summary>Returns the slices that overlap a file; all slices if the file is not one of the model's.</summary>
    public static IEnumerable<int> GetSlices(Metainfo metainfo, CatalogueEntry entry, string path, string saveFolder)
    {
        var relative = Path.GetRelativePath(Path.Combine(saveFolder, metainfo.Name), path);
        var file = metainfo.Files.FirstOrDefault(f => f.Path == relative)
            ?? metainfo.Files.OrderByDescending(f => f.Path.Length)
                .FirstOrDefault(f => path.EndsWith("/" + f.Path, StringComparison.Ordinal));
        return GetSlices(metainfo, entry, file?.Path ?? "");
    }

    /// <summary>Returns the slices that overlap a file, given its path relative to the model's folder.</summary>
    public static IEnumerable<int> GetSlices(Metainfo metainfo, CatalogueEntry entry, string relativePath)
    {
        var file = metainfo.Files.FirstOrDefault(f => f.Path == relativePath);
        return file is null ? Enumerable.Range(0, entry.Slices) : entry.GetSlices(file.FirstPiece, file.Pieces);
    }
}
