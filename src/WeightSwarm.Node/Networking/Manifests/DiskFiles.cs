using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>A file on a disk that holds pieces of a model.</summary>
/// <param name="Path">Relative to the model's folder, '/' between segments.</param>
/// <param name="Bytes">Its size when it is whole; 0 for an empty file.</param>
/// <param name="FirstPiece">The piece that it begins with.</param>
/// <param name="Pieces">How many pieces lie in it; 0 for an empty file.</param>
internal sealed record DiskFile(string Path, long Bytes, int FirstPiece, int Pieces);

/// <summary>
/// How a model lies on a disk: file by file, or cut. A file that belongs to several slices is a folder of its name
/// then, with one file for each slice: a volume that gives every file all of its length at once holds a slice at the
/// slice's size. The engine's own cutting is the same.
/// </summary>
internal sealed class DiskFiles
{
    /// <summary>A text file in a save folder with the pieces per cut, where the entry's slice size differs.</summary>
    public const string CutFileName = ".slice-pieces";

    private readonly ImmutableArray<DiskFile> _withPieces;

    private DiskFiles(ImmutableArray<DiskFile> all, int slicePieces)
    {
        (All, SlicePieces) = (all, slicePieces);
        _withPieces = [.. all.Where(file => file.Pieces > 0)];
    }

    /// <summary>Every file, in the torrent's order.</summary>
    public ImmutableArray<DiskFile> All { get; }

    /// <summary>After so many pieces files are cut; 0 where they are whole.</summary>
    public int SlicePieces { get; }

    /// <summary>Cut, or as they are in the torrent.</summary>
    public static DiskFiles Of(ModelContent content, bool areCut) =>
        areCut ? Cut(content.Metainfo, content.Entry) : Whole(content.Metainfo);

    /// <summary>Reads the layout of a save folder. Cut files keep their size when the slice size changes.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static DiskFiles Open(ModelContent content, bool areCut, string saveFolder) =>
        areCut && ReadCut(saveFolder) is { } pieces
            ? Cut(content.Metainfo, content.Entry with { PiecesPerSlice = pieces }) : Of(content, areCut);

    /// <summary>Records durably how the files in a save folder are cut, unless that is recorded already.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void PinCut(string saveFolder, int pieces)
    {
        if (!Directory.Exists(saveFolder) || ReadCut(saveFolder) is not null) return;
        AtomicFile.Write(
            Path.Combine(saveFolder, CutFileName), Encoding.ASCII.GetBytes(FormattableString.Invariant($"{pieces}\n")),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead,
            replace: true);
    }

    /// <summary>As they are in the torrent.</summary>
    public static DiskFiles Whole(Metainfo metainfo) => new([.. metainfo.Files.Select(Whole)], slicePieces: 0);

    /// <summary>Cut where slices end.</summary>
    public static DiskFiles Cut(Metainfo metainfo, Entry entry) => new(
        [.. metainfo.Files.SelectMany(file => Cut(file, metainfo.PieceLength, entry))], entry.PiecesPerSlice);

    /// <summary>The file that a piece lies in.</summary>
    public DiskFile Of(int piece)
    {
        var (low, high) = (0, _withPieces.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_withPieces[middle].FirstPiece <= piece) low = middle;
            else high = middle - 1;
        }
        return _withPieces[low];
    }

    /// <summary>The files that some pieces lie in.</summary>
    public IEnumerable<DiskFile> Of(int firstPiece, int count) => _withPieces
        .Where(file => file.FirstPiece < firstPiece + count && file.FirstPiece + file.Pieces > firstPiece);

    private static int? ReadCut(string saveFolder)
    {
        var path = Path.Combine(saveFolder, CutFileName);
        return FileFacts.Of(path) is { Kind: FileKind.File, Bytes: < 16 }
            && int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var pieces) && pieces > 0
            ? pieces : null;
    }

    private static DiskFile Whole(MetainfoFile file) => new(file.Path, file.Bytes, file.FirstPiece, file.Pieces);

    private static IEnumerable<DiskFile> Cut(MetainfoFile file, long pieceLength, Entry entry)
    {
        var end = file.FirstPiece + file.Pieces;
        if (file.Pieces == 0 || entry.SliceOf(file.FirstPiece) == entry.SliceOf(end - 1))
        {
            yield return Whole(file);
            yield break;
        }
        for (var piece = file.FirstPiece; piece < end;)
        {
            var slice = entry.SliceOf(piece);
            var (first, count) = entry.PiecesOf(slice);
            var next = Math.Min(end, first + count);
            var bytes = Math.Min(file.Bytes, (next - file.FirstPiece) * pieceLength)
                - (piece - file.FirstPiece) * pieceLength;
            yield return new DiskFile(
                FormattableString.Invariant($"{file.Path}/slice-{slice:D5}"), bytes, piece, next - piece);
            piece = next;
        }
    }
}
