using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Uses file sizes alone to find stored pieces that have gone: one stat per file, no reads.</summary>
internal static class FileSizeCheck
{
    /// <summary>
    /// Maximum number of files checked every minute. Small enough that their inodes stay in the kernel's cache, so that
    /// the check does not wake a sleeping disk.
    /// </summary>
    public const int MaxFrequentFiles = 1_000;

    /// <summary>
    /// Samples up to <see cref="MaxFrequentFiles"/> stored files, round-robin across donated folders and models. The
    /// same models always yield the same files, which keeps their inodes cached.
    /// </summary>
    public static List<(StoredModel Model, StoredModelFile File)> SelectSample(
        IEnumerable<StoredModel> models) =>
    [
        .. models.OrderBy(model => model.Key.Model).ThenBy(model => model.Key.Folder, StringComparer.Ordinal)
            .GroupBy(model => model.Donation)
            .SelectMany(donation => donation.SelectMany((model, modelRank) => model.Files.All
                .Where(file => IsHeld(model, file))
                // Neighbouring files are likely to be on the same member of a pool.
                .OrderBy(file => SplitMix64.Mix((ulong)file.FirstPiece))
                .Select((file, fileRank) => (Rank: (fileRank, modelRank), Item: (model, file)))))
            .OrderBy(each => each.Rank).Take(MaxFrequentFiles).Select(each => each.Item),
    ];

    /// <summary>Whether the file is missing, or too short for the slices that this node advertises in it.</summary>
    public static bool IsAbsent(StoredModel model, StoredModelFile file, IScrubReader reader) =>
        FindAbsent(model, file, reader).Any();

    /// <summary>Returns a result for each slice that overlaps a missing or truncated file, in slice order.</summary>
    public static IReadOnlyList<SliceVerificationResult> FindAbsent(StoredModel model, IScrubReader reader)
    {
        var entry = model.Content.Entry;
        return
        [
            .. model.Files.All.Where(file => IsHeld(model, file))
                .SelectMany(file => FindAbsent(model, file, reader))
                .GroupBy(bad => entry.GetSliceIndex(bad.Piece))
                .Select(slice => new SliceVerificationResult(model.Key, slice.Key, [.. slice], IsComplete: false)
                {
                    Repairs = model.Repairs,
                }),
        ];
    }

    private static bool IsHeld(StoredModel model, StoredModelFile file) =>
        ListHeldSlices(model, file).Any();

    private static IEnumerable<int> ListHeldSlices(StoredModel model, StoredModelFile file) =>
        model.Content.Entry.GetSlices(file.FirstPiece, file.Pieces).Where(model.Held.Contains);

    private static IEnumerable<BadPiece> FindAbsent(
        StoredModel model, StoredModelFile file, IScrubReader reader)
    {
        var (entry, pieceLength) = (model.Content.Entry, model.Content.Metainfo.PieceLength);
        var path = Path.Combine(model.Root, file.Path);
        if (ProbeFile(reader, path, model.InPlace) is not var (fault, bytes, description)) yield break;
        if (bytes >= file.Bytes) yield break;
        var (firstAbsent, end) = (file.FirstPiece + (int)(bytes / pieceLength), file.FirstPiece + file.Pieces);
        foreach (var (first, count) in ListHeldSlices(model, file).Select(entry.GetPieceRange))
            for (var piece = Math.Max(first, firstAbsent); piece < Math.Min(first + count, end); piece++)
                yield return new BadPiece(
                    piece, fault, file.Path, FormattableString.Invariant($"{path} {description} (piece {piece})"));
    }

    private static (PieceFault Fault, long Bytes, string What)? ProbeFile(
        IScrubReader reader, string path, bool followLinks)
    {
        try
        {
            var (content, bytes) = reader.Stat(path, followLinks);
            return content switch
            {
                PathEntryKind.Nothing => (PieceFault.Missing, 0, "is missing"),
                PathEntryKind.Other => (PieceFault.NotAFile, 0, "is not a regular file"),
                _ => (PieceFault.Truncated, bytes, FormattableString.Invariant($"ends after {bytes} bytes")),
            };
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return (BadPiece.Classify(e), 0, $"cannot be read: {e.Message}");
        }
    }
}
