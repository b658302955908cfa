using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Puts the files of a model that was brought whole where custody wants them: in one rename, or, where the files of a
/// donation are cut, slice by slice, so that no more room is needed than for one slice.
/// </summary>
internal static class ArrivedFiles
{
    private const int BufferBytes = 1 << 20;

    /// <summary>Durable when it returns. What a crash leaves is either there whole or no longer at its old
    /// place.</summary>
    /// <param name="from">Where the files lie; nothing is left of that folder.</param>
    /// <param name="folder">The model's save folder; what is there now goes.</param>
    /// <param name="metainfo">Names the files; others are deleted.</param>
    /// <param name="layout">How they are to lie.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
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

    /// <summary>Files that are no part of the model, such as a key that a hub had among them.</summary>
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
            // From the end, which can be given back at once.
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
