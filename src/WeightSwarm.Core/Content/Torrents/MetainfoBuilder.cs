using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>The result of hashing one file.</summary>
/// <param name="Path">Relative path with '/' separators; see <see cref="ModelPath"/>.</param>
/// <param name="Bytes">The file's size.</param>
/// <param name="PiecesRoot">BEP 52 root; zero for an empty file.</param>
/// <param name="PieceLayer">A 32-byte hash per piece; empty for a file of at most one piece.</param>
public sealed record HashedFile(string Path, long Bytes, Hash256 PiecesRoot, ReadOnlyMemory<byte> PieceLayer);

/// <summary>
/// Writes the canonical hybrid .torrent. The same files and name always give the same bytes, and the same info-hashes
/// as libtorrent 2.0.8. The info dictionary has only the keys that BEP 3 and BEP 52 require.
/// </summary>
public static class MetainfoBuilder
{
    /// <summary>Writes a .torrent and reads it back with <see cref="Metainfo.Parse"/>.</summary>
    /// <param name="name">The torrent's name; see <see cref="ModelName.GetTorrentName"/>.</param>
    /// <param name="pieceLength">Piece length in bytes; see <see cref="PieceLength.Choose"/>.</param>
    /// <param name="files">The files in torrent order (<see cref="ModelPath.Compare"/>).</param>
    /// <param name="piecesV1">The 20-byte SHA-1 of each piece of the padded v1 data.</param>
    /// <param name="bytes">The .torrent.</param>
    /// <returns>The metainfo, or the reason these files cannot form a torrent.</returns>
    public static MetainfoParseResult Build(
        string name, long pieceLength, IReadOnlyList<HashedFile> files, ReadOnlySpan<byte> piecesV1, out byte[] bytes)
    {
        var writer = new BencodeWriter().Dictionary().Bytes("info"u8).Dictionary();
        WriteTree(writer.Bytes("file tree"u8), files);
        var padded = files.Select(file => (file.Path, file.Bytes,
            files.Count > 1 ? PieceLength.CountPieces(file.Bytes, pieceLength) * pieceLength - file.Bytes : 0));
        WriteFiles(writer.Bytes("files"u8), padded, hasUniquePads: false);
        writer.Bytes("meta version"u8).Number(2).Bytes("name"u8).Text(name)
            .Bytes("piece length"u8).Number(pieceLength).Bytes("pieces"u8).Bytes(piecesV1).End();
        WriteLayers(writer.Bytes("piece layers"u8), files);
        bytes = writer.End().ToArray();
        return Metainfo.Parse(bytes);
    }

    private static void WriteTree(BencodeWriter writer, IReadOnlyList<HashedFile> files)
    {
        writer.Dictionary();
        string[] open = [];
        foreach (var file in files)
        {
            var segments = file.Path.Split('/');
            var folders = segments[..^1];
            var shared = 0;
            while (shared < open.Length && shared < folders.Length && open[shared] == folders[shared]) shared++;
            for (var i = shared; i < open.Length; i++) writer.End();
            for (var i = shared; i < folders.Length; i++) writer.Text(folders[i]).Dictionary();
            open = folders;
            writer.Text(segments[^1]).Dictionary().Bytes(""u8).Dictionary().Bytes("length"u8).Number(file.Bytes);
            if (file.Bytes > 0) writer.Bytes("pieces root"u8).Bytes(file.PiecesRoot.ToArray());
            writer.End().End();
        }
        foreach (var _ in open) writer.End();
        writer.End();
    }

    /// <summary>
    /// Writes the v1 file list. Pad files are named <c>.pad/LENGTH</c>. With <paramref name="hasUniquePads"/>, later
    /// ones of the same length are named <c>.pad/LENGTH-2</c>, <c>.pad/LENGTH-3</c> and so on.
    /// </summary>
    internal static void WriteFiles(
        BencodeWriter writer, IEnumerable<(string Path, long Bytes, long PadBytes)> files, bool hasUniquePads)
    {
        var padsByLength = new SortedDictionary<long, int>();
        writer.List();
        foreach (var file in files)
        {
            writer.Dictionary().Bytes("length"u8).Number(file.Bytes).Bytes("path"u8).List();
            foreach (var segment in file.Path.Split('/')) writer.Text(segment);
            writer.End().End();
            if (file.PadBytes == 0) continue;
            var number = padsByLength[file.PadBytes] = padsByLength.GetValueOrDefault(file.PadBytes) + 1;
            var suffix = hasUniquePads && number > 1 ? FormattableString.Invariant($"-{number}") : "";
            WritePad(writer, file.PadBytes, suffix);
        }
        writer.End();
    }

    private static void WritePad(BencodeWriter writer, long bytes, string suffix) => writer.Dictionary()
        .Bytes("attr"u8).Bytes("p"u8).Bytes("length"u8).Number(bytes).Bytes("path"u8).List()
        .Bytes(".pad"u8).Text(bytes.ToString(CultureInfo.InvariantCulture) + suffix).End().End();

    private static void WriteLayers(BencodeWriter writer, IReadOnlyList<HashedFile> files)
    {
        // Identical files have the same root, so they share a layer.
        var layers = new SortedDictionary<Hash256, ReadOnlyMemory<byte>>();
        foreach (var file in files)
            if (!file.PieceLayer.IsEmpty)
                layers[file.PiecesRoot] = file.PieceLayer;
        writer.Dictionary();
        foreach (var (root, layer) in layers) writer.Bytes(root.ToArray()).Bytes(layer.Span);
        writer.End();
    }
}
