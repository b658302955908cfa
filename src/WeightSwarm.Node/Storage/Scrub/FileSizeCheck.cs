using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Uses file sizes alone to find stored pieces that have gone: one stat per file, no reads.</summary>
internal static class FileSizeCheck
{
    /// <summary>Returns a result for each slice that overlaps a missing or truncated file, in slice order.</summary>
    public static IReadOnlyList<SliceVerificationResult> FindAbsent(StoredModelSnapshot model, IScrubReader reader)
    {
        var entry = model.Content.Entry;
        return
        [
            .. model.Files.All.Where(file => file.Pieces > 0)
                .SelectMany(file => FindAbsent(model, file, reader))
                .GroupBy(bad => entry.GetSliceIndex(bad.Piece))
                .Select(slice => new SliceVerificationResult(model.Key, slice.Key, [.. slice], IsComplete: false)
                {
                    Repairs = model.Repairs,
                }),
        ];
    }

    private static IEnumerable<BadPiece> FindAbsent(StoredModelSnapshot model, ModelDiskFile file, IScrubReader reader)
    {
        var (entry, pieceLength) = (model.Content.Entry, model.Content.Metainfo.PieceLength);
        var first = entry.GetSliceIndex(file.FirstPiece);
        var last = entry.GetSliceIndex(file.FirstPiece + file.Pieces - 1);
        if (!Enumerable.Range(first, last - first + 1).Any(model.Held.Contains)) yield break;
        var path = Path.Combine(model.Root, file.Path);
        if (ProbeFile(reader, path, model.InPlace) is not var (fault, bytes, description)) yield break;
        for (var piece = 0; piece < file.Pieces; piece++)
        {
            var number = file.FirstPiece + piece;
            if (!model.Held.Contains(entry.GetSliceIndex(number))) continue;
            if (bytes >= Math.Min(file.Bytes, (piece + 1) * pieceLength)) continue;
            yield return new BadPiece(
                number, fault, file.Path, FormattableString.Invariant($"{path} {description} (piece {number})"));
        }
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
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (BadPiece.Classify(e), 0, $"cannot be read: {e.Message}");
        }
    }
}
