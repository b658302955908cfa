using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>A file on disk that holds pieces of a model.</summary>
/// <param name="Path">Relative to the model's folder, with '/' as the separator.</param>
/// <param name="Bytes">Size of the complete file.</param>
/// <param name="FirstPiece">Index of the file's first piece.</param>
/// <param name="Pieces">Number of pieces in the file; 0 for an empty file.</param>
public sealed record StoredModelFile(string Path, long Bytes, int FirstPiece, int Pieces);

/// <summary>
/// How a model's files are stored: whole, or split at slice boundaries. A split file becomes a folder of the same name
/// with one file per slice, so a slice takes only its own size even without sparse files. The torrent engine splits
/// files the same way.
/// </summary>
public sealed class ModelDiskLayout
{
    /// <summary>
    /// The name of the file that records how many pieces a slice had when the files in a model's folder were split. It
    /// is needed once the catalogue entry's slice size changes.
    /// </summary>
    internal const string SliceSizeFileName = ".slice-pieces";

    private readonly ImmutableArray<StoredModelFile> _withPieces;
    private readonly long _pieceLength;

    private ModelDiskLayout(ImmutableArray<StoredModelFile> all, long pieceLength, int slicePieces)
    {
        (All, _pieceLength, SlicePieces) = (all, pieceLength, slicePieces);
        _withPieces = [.. all.Where(file => file.Pieces > 0)];
    }

    /// <summary>Every file on disk, in the order in which the torrent lists the files.</summary>
    internal ImmutableArray<StoredModelFile> All { get; }

    /// <summary>The slice size, in pieces, at which files are split; 0 if they are stored whole.</summary>
    internal int SlicePieces { get; }

    internal static ModelDiskLayout Create(ModelContent content, bool perSlice) =>
        perSlice ? CreatePerSlice(content.Metainfo, content.Entry) : CreateWhole(content.Metainfo);

    /// <summary>
    /// Reads a save folder's layout from its files; <paramref name="perSlice"/> applies until one of them shows it. The
    /// slice size in <see cref="SliceSizeFileName"/>, if any, overrides the catalogue entry's.
    /// </summary>
    /// <exception cref="IOException">Reading from the disk failed.</exception>
    public static ModelDiskLayout Open(ModelContent content, bool perSlice, string saveFolder)
    {
        var (metainfo, entry) = (content.Metainfo, content.Entry);
        if (ReadSliceSize(saveFolder) is { } pieces) entry = entry with { PiecesPerSlice = pieces };
        foreach (var file in metainfo.Files.Where(file => SpansSlices(file, entry)))
        {
            var path = Path.Combine(saveFolder, metainfo.Name, file.Path);
            if (DiskFiles.FileExists(path)) return CreateWhole(metainfo);
            if (DiskFiles.FolderExists(path) && DiskFiles.ListFiles(path, "slice-*").Length > 0)
                return CreatePerSlice(metainfo, entry);
        }
        return perSlice ? CreatePerSlice(metainfo, entry) : CreateWhole(metainfo);
    }

    /// <summary>Durably writes a slice size to <see cref="SliceSizeFileName"/>, unless one is recorded.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    internal static void SaveSliceSize(string saveFolder, int pieces)
    {
        if (!DiskFiles.FolderExists(saveFolder) || ReadSliceSize(saveFolder) is not null) return;
        DiskFiles.WriteAtomically(
            Path.Combine(saveFolder, SliceSizeFileName),
            Encoding.ASCII.GetBytes(FormattableString.Invariant($"{pieces}\n")),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead,
            replace: true);
    }

    /// <summary>Creates the layout in which every file is stored whole.</summary>
    public static ModelDiskLayout CreateWhole(Metainfo metainfo) =>
        new([.. metainfo.Files.Select(CreateWhole)], metainfo.PieceLength, slicePieces: 0);

    /// <summary>Creates the layout with files split at the boundaries between model slices.</summary>
    internal static ModelDiskLayout CreatePerSlice(Metainfo metainfo, CatalogueEntry entry) =>
        CreateSplit(metainfo, entry.PiecesPerSlice, file => SpansSlices(file, entry));

    /// <summary>Creates the layout with the chosen files split every <paramref name="slicePieces"/> pieces.</summary>
    internal static ModelDiskLayout CreateSplit(
        Metainfo metainfo, int slicePieces, Func<MetainfoFileEntry, bool> isSplit)
    {
        var files = metainfo.Files.SelectMany(
            file => isSplit(file) ? Split(file, metainfo.PieceLength, slicePieces) : [CreateWhole(file)]);
        return new([.. files], metainfo.PieceLength, slicePieces);
    }

    /// <summary>Returns a piece's byte offset in a file: 0 for an earlier piece, its size for a later one.</summary>
    internal long GetOffset(StoredModelFile file, int piece) =>
        Math.Clamp((piece - file.FirstPiece) * _pieceLength, 0, file.Bytes);

    internal StoredModelFile GetFile(int piece)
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

    /// <summary>Lists the stored files that overlap a range of pieces.</summary>
    public IEnumerable<StoredModelFile> GetFiles(int firstPiece, int count) => _withPieces
        .Where(file => file.FirstPiece < firstPiece + count && file.FirstPiece + file.Pieces > firstPiece);

    private static bool SpansSlices(MetainfoFileEntry file, CatalogueEntry entry) =>
        entry.GetSlices(file.FirstPiece, file.Pieces).Count() > 1;

    private static int? ReadSliceSize(string saveFolder)
    {
        var path = Path.Combine(saveFolder, SliceSizeFileName);
        return DiskFiles.FileExists(path) && DiskFiles.ReadMetadata(path) is { Kind: FileKind.File, Bytes: < 16 }
            && int.TryParse(DiskFiles.ReadAllBytes(path), CultureInfo.InvariantCulture, out var pieces) && pieces > 0
            ? pieces : null;
    }

    private static StoredModelFile CreateWhole(MetainfoFileEntry file) =>
        new(file.Path, file.Bytes, file.FirstPiece, file.Pieces);

    private static IEnumerable<StoredModelFile> Split(MetainfoFileEntry file, long pieceLength, int slicePieces)
    {
        for (var piece = file.FirstPiece; piece < file.FirstPiece + file.Pieces;)
        {
            var count = Math.Min(file.FirstPiece + file.Pieces - piece, slicePieces - piece % slicePieces);
            var bytes = Math.Min(file.Bytes - (piece - file.FirstPiece) * pieceLength, count * pieceLength);
            yield return new StoredModelFile(
                FormattableString.Invariant($"{file.Path}/slice-{piece / slicePieces:D5}"), bytes, piece, count);
            piece += count;
        }
    }
}
