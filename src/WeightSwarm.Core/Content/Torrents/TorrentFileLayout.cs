using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Computes each file's pieces and padding. Padding makes each file start a new piece (BEP 52 and 47).
/// </summary>
internal static class TorrentFileLayout
{
    /// <summary>
    /// Assigns pieces to files in the given order. <see cref="AddPadding"/> sets the padding afterwards.
    /// </summary>
    public static ImmutableArray<MetainfoFileEntry> PlaceFiles(
        IEnumerable<(string Path, long Bytes, Hash256 Root)> files, long pieceLength, out long pieces)
    {
        pieces = 0;
        var placed = ImmutableArray.CreateBuilder<MetainfoFileEntry>();
        foreach (var (path, bytes, root) in files)
        {
            var count = PieceLength.CountPieces(bytes, pieceLength);
            // The caller rejects a torrent over the limit; clamping only prevents overflow until then.
            var first = Math.Min(pieces, Metainfo.MaxPieces);
            count = Math.Min(count, Metainfo.MaxPieces + 1);
            placed.Add(new MetainfoFileEntry(path, bytes, root, PadBytes: 0, (int)first, (int)count));
            pieces += count;
        }
        return placed.DrainToImmutable();
    }

    /// <summary>Returns the index of the file that contains a piece, which must exist.</summary>
    public static int FindFile(ImmutableArray<MetainfoFileEntry> files, int piece) =>
        files.LowerBound(piece, file => file.FirstPiece + file.Pieces - 1);

    /// <summary>
    /// Adds padding after every file, including the last, unless the torrent has a single file. This follows BEP 52 and
    /// libtorrent since 2.0.8.
    /// </summary>
    public static ImmutableArray<MetainfoFileEntry> AddPadding(
        ImmutableArray<MetainfoFileEntry> files, long pieceLength) =>
        files.Length > 1 ? [.. files.Select(file => file with { PadBytes = file.Pieces * pieceLength - file.Bytes })]
            : files;

    public static ImmutableArray<MetainfoFileEntry> RemoveTailPadding(ImmutableArray<MetainfoFileEntry> files) =>
        files.SetItem(files.Length - 1, files[^1] with { PadBytes = 0 });
}
