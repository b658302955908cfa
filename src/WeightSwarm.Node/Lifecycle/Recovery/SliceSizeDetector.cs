using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Infers the slice size of a model stored as one file per slice, from those files' names and lengths. The catalogue
/// entry is not reliable for this: it may be missing, or come from a network with another slice size than the one in
/// which the files were written.
/// </summary>
internal static class SliceSizeDetector
{
    private const int MaxSamples = 256;

    private sealed record SliceFileSample(MetainfoFileEntry File, long Slice, long Pieces);

    /// <summary>
    /// Infers the number of torrent pieces per slice from the slice files on disk. Returns the value that explains the
    /// most file sizes; a value from a catalogue entry wins a tie. Returns null if no file is split into slices.
    /// </summary>
    public static int? Detect(Metainfo metainfo, string folder, RecoverableModel model)
    {
        var samples = metainfo.Files.Where(file => file.Pieces > 1)
            .SelectMany(file => ListSamples(metainfo, folder, file)).Take(MaxSamples).ToList();
        if (samples.Count == 0) return null;
        return (int)RecoverableModel.ReadEntries(folder).Concat(model.Entries)
            .Select(entry => (long)entry.PiecesPerSlice)
            .Concat(samples.SelectMany(GuessSizes)).Select(size => Math.Clamp(size, 1, metainfo.Pieces)).Distinct()
            .MaxBy(size => samples.Count(sample => CountPieces(sample, size) == sample.Pieces));
    }

    // A slice file is in the middle of its model file, at its start, or at its end.
    private static IEnumerable<long> GuessSizes(SliceFileSample sample) =>
    [
        sample.Pieces,
        (sample.File.FirstPiece + sample.Pieces) / (sample.Slice + 1),
        (sample.File.FirstPiece + sample.File.Pieces - sample.Pieces) / Math.Max(1, sample.Slice),
    ];

    private static long CountPieces(SliceFileSample sample, long size) =>
        Math.Min(sample.File.FirstPiece + sample.File.Pieces, (sample.Slice + 1) * size)
        - Math.Max(sample.File.FirstPiece, sample.Slice * size);

    private static List<SliceFileSample> ListSamples(Metainfo metainfo, string folder, MetainfoFileEntry file)
    {
        var cut = new DirectoryInfo(Path.Combine(folder, metainfo.Name, file.Path));
        try
        {
            return !cut.Exists ? [] :
            [
                .. cut.EnumerateFiles().Where(part => DonationStructure.IsSliceFile(part.Name) && part.Length > 0)
                    .Select(part => new SliceFileSample(
                        file, int.Parse(part.Name.AsSpan(^5), CultureInfo.InvariantCulture),
                        PieceLength.CountPieces(part.Length, metainfo.PieceLength))),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Reading the pieces reports the error.
            return [];
        }
    }
}
