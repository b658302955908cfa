using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// Decides which bytes of a hub's model a node keeps if the model does not fit: the leading slices, and the small
/// files that <c>add</c> reads in full.
/// </summary>
internal sealed class DownloadLayout
{
    /// <summary>The limit for the small files, and again for the headers of the other files.</summary>
    public const long MaxTemporaryBytes = 1L << 30;

    private readonly List<(HubFile File, long FirstPiece, bool IsReadInFull)> _files = [];
    private readonly long _pieceBytes;
    private readonly int _piecesPerSlice, _slices;

    /// <param name="files">All of the model's files, in any order.</param>
    /// <param name="sliceBytes">The slice size in the network rules.</param>
    public DownloadLayout(IReadOnlyList<HubFile> files, long sliceBytes)
    {
        _pieceBytes = PieceLength.Choose(files.Sum(file => file.Bytes));
        // Only GGUF is known to have nothing but tensors after the first part.
        var split = SplitFileSet.FromPaths(files.Select(file => file.Path))
            .Where(set => ModelFileNames.GetExtension(set.OriginalPath) != ".gguf")
            .SelectMany(set => set.Parts).ToHashSet();
        var pieces = 0L;
        foreach (var file in files.OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare)))
        {
            _files.Add((file, pieces, IsSmall(file) || split.Contains(file.Path)));
            pieces += PieceLength.CountPieces(file.Bytes, _pieceBytes);
        }
        _piecesPerSlice = SliceLayout.ComputePiecesPerSlice((int)Math.Max(1, pieces), _pieceBytes, sliceBytes);
        _slices = (int)((pieces + _piecesPerSlice - 1) / _piecesPerSlice);
    }

    /// <summary>The size of the files that are downloaded to disk even if no slice fits.</summary>
    public long SmallFileBytes => _files.Where(one => one.IsReadInFull).Sum(one => one.File.Bytes);

    /// <summary>Returns how many leading bytes of each file to keep, by path.</summary>
    /// <param name="freeBytes">The space for further data.</param>
    /// <param name="storedBytes">The bytes of each file that are on disk already, by path.</param>
    public Dictionary<string, long> Fit(long freeBytes, IReadOnlyDictionary<string, long> storedBytes)
    {
        var (low, high) = (0, _slices);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (CountMissingBytes(Keep(middle), storedBytes) <= freeBytes) low = middle;
            else high = middle - 1;
        }
        return Keep(low);
    }

    /// <summary>Returns how many of the bytes to keep are not on disk yet.</summary>
    public static long CountMissingBytes(
        IReadOnlyDictionary<string, long> keptBytes, IReadOnlyDictionary<string, long> storedBytes) =>
        keptBytes.Sum(file => Math.Max(0, file.Value - storedBytes.GetValueOrDefault(file.Key)));

    // A file without a listed SHA-256 is in Git itself, and is read again for the commit proof.
    private static bool IsSmall(HubFile file) => file.Sha256.Length == 0
        || (file.Bytes <= SecretScanner.MaxSearchedBytes && !ModelFileNames.MayBeWeights(file.Path)
            && ModelPath.GetFolder(file.Path).Length == 0);

    private Dictionary<string, long> Keep(int slices) => _files.ToDictionary(
        one => one.File.Path,
        one => one.IsReadInFull ? one.File.Bytes
            : Math.Clamp(((long)slices * _piecesPerSlice - one.FirstPiece) * _pieceBytes, 0, one.File.Bytes));
}
