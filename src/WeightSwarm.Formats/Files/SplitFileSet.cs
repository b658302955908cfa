using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// The parts of one file that was split by size: the paths present, in order, and those that the names show to be
/// missing. <paramref name="NextPath"/> is the part after the last one, or null if the names give the total. Immutable.
/// </summary>
public sealed record SplitFileSet(
    string OriginalPath, ImmutableArray<string> Parts, ImmutableArray<string> Missing, string? NextPath)
{
    private const int MaxParts = 10_000;

    /// <summary>Groups the split-file parts among a model's paths.</summary>
    public static ImmutableArray<SplitFileSet> FromPaths(IEnumerable<string> paths) =>
    [
        .. paths.Select(path => (Path: path, Name: SplitFilePartName.Parse(path))).Where(part => part.Name is not null)
            .GroupBy(part => part.Name!.SetKey, StringComparer.Ordinal)
            .Select(set => FromPaths([.. set.Select(part => (part.Path, part.Name!))])),
    ];

    private static SplitFileSet FromPaths(List<(string Path, SplitFilePartName Name)> parts)
    {
        parts.Sort((a, b) => a.Name.Number.CompareTo(b.Name.Number));
        var name = parts[0].Name;
        // Letters start at a. Numbers start at 1, or at 0 if that part exists.
        var first = name.HasLetters || name.Number == 0 ? 0 : 1;
        var last = name.Total > 0 ? name.Total - 1 + first : parts[^1].Name.Number;
        var numbers = new SortedSet<int>(parts.Select(part => part.Name.Number));
        var missing = Enumerable.Range(first, Math.Clamp(last - first + 1, 0, MaxParts))
            .Where(number => !numbers.Contains(number)).Select(name.GetSiblingPath);
        return new SplitFileSet(
            name.OriginalPath, [.. parts.Select(part => part.Path)], [.. missing],
            name.Total > 0 ? null : name.GetSiblingPath(last + 1));
    }
}
