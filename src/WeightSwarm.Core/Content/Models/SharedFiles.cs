using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Consecutive files that two entries have. Offsets count file bytes in torrent order, unpadded.</summary>
/// <param name="Other">The other entry's model id.</param>
/// <param name="Offset">Where the files start in this entry.</param>
/// <param name="OtherOffset">Where they start in the other entry.</param>
/// <param name="Bytes">Their total size.</param>
public readonly record struct SharedRange(Hash256 Other, long Offset, long OtherOffset, long Bytes);

/// <summary>
/// The files that an entry has in common with earlier ones. This is the curator's assertion, so it affects only which
/// node fetches first, and never which replicas count.
/// </summary>
/// <param name="Family">The model id of the entry with which the chain of sharing began.</param>
/// <param name="Ranges">The shared files, most useful first.</param>
public sealed record SharedFiles(Hash256 Family, ImmutableArray<SharedRange> Ranges)
{
    internal const int MaxModels = 4, MaxRanges = 128;

    /// <summary>Whether enough is shared to decide the placement. A tokenizer alone is not.</summary>
    internal static bool IsSubstantial(long sharedBytes, long ofBytes) => sharedBytes > ofBytes / 16;

    /// <summary>Compares a new entry's files with earlier entries, latest first; null if too few are shared.</summary>
    public static SharedFiles? Find(
        IReadOnlyList<ManifestFile> files,
        IEnumerable<(CatalogueEntry Entry, IReadOnlyList<ManifestFile> Files)> earlier)
    {
        var bytes = files.Sum(file => file.Bytes);
        var best = earlier.Select(other => (other.Entry, Ranges: Compare(files, other.Entry.ModelId, other.Files)))
            .Select(other => (other.Entry, other.Ranges, Bytes: other.Ranges.Sum(range => range.Bytes)))
            .Where(other => IsSubstantial(other.Bytes, Math.Min(bytes, other.Entry.Bytes)))
            .OrderByDescending(other => other.Bytes).Take(MaxModels).ToList();
        if (best.Count == 0) return null;
        var ranges = best.SelectMany(other => other.Ranges.OrderByDescending(range => range.Bytes));
        return new SharedFiles(best[0].Entry.SharedFiles?.Family ?? best[0].Entry.ModelId, [.. ranges.Take(MaxRanges)]);
    }

    private static List<SharedRange> Compare(
        IReadOnlyList<ManifestFile> files, Hash256 other, IReadOnlyList<ManifestFile> otherFiles)
    {
        var offsets = new SortedDictionary<(Hash256 Root, long Bytes), long>();
        foreach (var (file, offset) in AddOffsets(otherFiles)) offsets.TryAdd((file.PiecesRoot, file.Bytes), offset);
        List<SharedRange> ranges = [];
        foreach (var (file, offset) in AddOffsets(files))
        {
            if (!offsets.TryGetValue((file.PiecesRoot, file.Bytes), out var otherOffset)) continue;
            if (ranges is [.., var last]
                && last.Offset + last.Bytes == offset && last.OtherOffset + last.Bytes == otherOffset)
                ranges[^1] = last with { Bytes = last.Bytes + file.Bytes };
            else ranges.Add(new SharedRange(other, offset, otherOffset, file.Bytes));
        }
        return ranges;
    }

    private static IEnumerable<(ManifestFile File, long Offset)> AddOffsets(IReadOnlyList<ManifestFile> files)
    {
        var offset = 0L;
        foreach (var file in files.Where(file => file.Bytes > 0))
        {
            yield return (file, offset);
            offset += file.Bytes;
        }
    }
}
