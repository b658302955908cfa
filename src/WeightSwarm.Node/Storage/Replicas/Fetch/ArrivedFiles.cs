using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Moves a completely downloaded model into its save folder with one rename. If the donation uses one file per slice,
/// the files are split slice by slice, which needs extra space for only one slice.
/// </summary>
internal static class ArrivedFiles
{
    private const int BufferBytes = 1 << 20;

    /// <summary>
    /// Moves the files; durable on return. After a crash, data is either complete or gone from its old location.
    /// </summary>
    /// <param name="from">The source folder, which is removed.</param>
    /// <param name="folder">The model's save folder. Its existing contents are deleted.</param>
    /// <param name="metainfo">Lists the files to keep; others are deleted.</param>
    /// <param name="layout">The target layout.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static void Place(string from, string folder, Metainfo metainfo, DiskFiles layout)
    {
        var place = Path.Combine(folder, metainfo.Name);
        if (from == place) return;
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        Directory.CreateDirectory(folder);
        DeleteOthers(from, metainfo);
        if (layout.SlicePieces == 0) Directory.Move(from, place);
        else
        {
            foreach (var file in metainfo.Files) Cut(file, from, place, layout, metainfo.PieceLength);
            Directory.Delete(from, recursive: true);
        }
        Durable.FlushFolder(folder);
        Durable.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    /// <summary>Deletes files that are not part of the model, such as a key file that came with the download.</summary>
    private static void DeleteOthers(string from, Metainfo metainfo)
    {
        var known = metainfo.Files.Select(file => Path.Combine(from, file.Path)).ToHashSet(StringComparer.Ordinal);
        foreach (var path in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
            if (!known.Contains(path))
                File.Delete(path);
    }

    private static void Cut(MetainfoFile file, string from, string place, DiskFiles layout, long pieceLength)
    {
        var (source, target) = (Path.Combine(from, file.Path), Path.Combine(place, file.Path));
        var parts = layout.All.Where(part => part.FirstPiece >= file.FirstPiece && part.Pieces > 0
            && part.FirstPiece < file.FirstPiece + file.Pieces).ToList();
        Directory.CreateDirectory(parts.Count > 1 ? target : Path.GetDirectoryName(target)!);
        if (parts.Count > 1)
        {
            using var whole = new FileStream(source, FileMode.Open, FileAccess.ReadWrite, FileShare.None, 0);
            // Work from the end, so that truncating frees the space immediately.
            foreach (var part in parts.AsEnumerable().Reverse())
            {
                whole.Position = (part.FirstPiece - file.FirstPiece) * pieceLength;
                using var cut = new FileStream(
                    Path.Combine(place, part.Path), FileMode.Create, FileAccess.Write, FileShare.None, 0);
                var start = whole.Position;
                whole.CopyTo(cut, BufferBytes);
                cut.Flush(flushToDisk: true);
                whole.SetLength(start);
            }
            Durable.FlushFolder(target);
            File.Delete(source);
        }
        else File.Move(source, target);
        Durable.FlushFolder(Path.GetDirectoryName(target)!);
    }
}
