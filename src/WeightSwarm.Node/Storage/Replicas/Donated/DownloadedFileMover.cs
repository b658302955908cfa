using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Moves a downloaded model into a donated folder with one rename. If that folder stores one file per slice, the
/// files are split slice by slice, which needs extra space for only one slice.
/// </summary>
internal static class DownloadedFileMover
{
    private const int BufferBytes = 1 << 20;

    /// <summary>
    /// Moves the torrent's files to the model's save folder, which must be empty, and deletes the source folder.
    /// Durable on return. Data leaves the source only once it is at the destination.
    /// </summary>
    public static void Place(string from, string folder, Metainfo metainfo, ModelDiskLayout layout)
    {
        var destination = Path.Combine(folder, metainfo.Name);
        if (from == destination) return;
        DiskFiles.CreateFolder(folder);
        DeleteUnlistedFiles(from, metainfo);
        if (layout.SlicePieces == 0) ScratchFiles.Move(from, destination);
        else
        {
            foreach (var file in metainfo.Files) SplitFile(file, from, destination, layout, metainfo.PieceLength);
            var subfolders = DiskFiles.ListFolders(destination, "*", SearchOption.AllDirectories);
            DiskFiles.FlushAll(files: [], [.. subfolders, destination]);
            ScratchFiles.DeleteFolder(from);
        }
        DiskFiles.FlushFolder(folder);
        DiskFiles.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    /// <summary>
    /// Durably creates the model's save folder with the files that have some slices. The download stays intact where
    /// hard links are supported, so a crash does not cost its files.
    /// </summary>
    public static void Link(string from, string folder, ModelContent content, SliceSet slices)
    {
        foreach (var file in content.Metainfo.Files)
        {
            if (file.Bytes > 0 && !content.Entry.GetSlices(file.FirstPiece, file.Pieces).Any(slices.Contains)) continue;
            var source = Path.Combine(from, file.Path);
            var target = Path.Combine(folder, content.Metainfo.Name, file.Path);
            DiskFiles.CreateFolder(Path.GetDirectoryName(target)!);
            if (!DiskFiles.TryHardLink(source, target, file.Bytes)) ScratchFiles.Move(source, target);
        }
        var subfolders = DiskFiles.ListFolders(folder, "*", SearchOption.AllDirectories);
        DiskFiles.FlushAll(files: [], [.. subfolders, folder, Path.GetDirectoryName(folder)!]);
    }

    /// <summary>Deletes files that are not part of the model, such as a key file that came with the download.</summary>
    private static void DeleteUnlistedFiles(string from, Metainfo metainfo)
    {
        var known = metainfo.Files.Select(file => Path.Combine(from, file.Path)).ToHashSet(StringComparer.Ordinal);
        foreach (var path in DiskFiles.ListFiles(from, "*", SearchOption.AllDirectories))
            if (!known.Contains(path))
                ScratchFiles.Delete(path);
    }

    private static void SplitFile(
        MetainfoFileEntry file, string from, string destination, ModelDiskLayout layout, long pieceLength)
    {
        var (source, target) = (Path.Combine(from, file.Path), Path.Combine(destination, file.Path));
        var parts = layout.All.Where(part => part.FirstPiece >= file.FirstPiece && part.Pieces > 0
            && part.FirstPiece < file.FirstPiece + file.Pieces).ToList();
        DiskFiles.CreateFolder(parts.Count > 1 ? target : Path.GetDirectoryName(target)!);
        if (parts.Count > 1)
        {
            using var input = DiskFiles.OpenStream(source, FileMode.Open, FileAccess.ReadWrite);
            // Work from the end, so that truncating frees the space immediately.
            foreach (var part in parts.AsEnumerable().Reverse())
            {
                input.Position = (part.FirstPiece - file.FirstPiece) * pieceLength;
                using var output = DiskFiles.OpenStream(
                    Path.Combine(destination, part.Path), FileMode.CreateNew, FileAccess.Write);
                var start = input.Position;
                input.CopyTo(output, BufferBytes);
                output.Flush(flushToDisk: true);
                ScratchFiles.SetLength(input, start);
            }
            DiskFiles.FlushAll(files: [], [target, Path.GetDirectoryName(target)!]);
            ScratchFiles.Delete(source);
        }
        else ScratchFiles.Move(source, target);
    }
}
