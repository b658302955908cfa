using System.Collections.Immutable;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>The pieces of one file that was cut by size. Immutable.</summary>
/// <param name="Whole">Path of the file that was cut.</param>
/// <param name="Parts">Paths of those that are here, in order.</param>
/// <param name="Missing">Paths of those that lack, as far as the names of the others tell.</param>
/// <param name="Next">Path of the one that would follow the last; null where the names say that there is none.</param>
public sealed record PartSet(
    string Whole, ImmutableArray<string> Parts, ImmutableArray<string> Missing, string? Next)
{
    private const int MaxParts = 10_000;

    /// <summary>Puts together the pieces among the paths of a model.</summary>
    public static ImmutableArray<PartSet> Of(IEnumerable<string> paths) =>
    [
        .. paths.Select(path => (Path: path, Name: PartName.Parse(path))).Where(part => part.Name is not null)
            .GroupBy(part => part.Name!.Set, StringComparer.Ordinal)
            .Select(set => Of([.. set.Select(part => (part.Path, part.Name!))])),
    ];

    private static PartSet Of(List<(string Path, PartName Name)> parts)
    {
        parts.Sort((a, b) => a.Name.Number.CompareTo(b.Name.Number));
        var name = parts[0].Name;
        // Letters begin with a; numbers with 1, or with 0 where there is one.
        var first = name.HasLetters || name.Number == 0 ? 0 : 1;
        var last = name.Total > 0 ? name.Total - 1 + first : parts[^1].Name.Number;
        var numbers = new SortedSet<int>(parts.Select(part => part.Name.Number));
        var missing = Enumerable.Range(first, Math.Clamp(last - first + 1, 0, MaxParts))
            .Where(number => !numbers.Contains(number)).Select(name.Sibling);
        return new PartSet(
            name.Whole, [.. parts.Select(part => part.Path)], [.. missing],
            name.Total > 0 ? null : name.Sibling(last + 1));
    }
}
