using System.Collections.Immutable;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Which shards there are and which lack, by their names; pieces of a file that was cut by size count as well.
/// Immutable.
/// </summary>
/// <param name="Present">Files whose names are those of shards.</param>
/// <param name="Missing">The first <see cref="MaxNamed"/> paths that lack.</param>
/// <param name="MissingCount">How many lack in all.</param>
/// <param name="Duplicates">Paths that say of themselves to be a shard that another file is, too.</param>
public sealed record ShardSets(
    ImmutableArray<string> Present, ImmutableArray<string> Missing, int MissingCount, ImmutableArray<string> Duplicates)
{
    /// <summary>The most missing shards that are named.</summary>
    public const int MaxNamed = 64;

    /// <summary>Sorts out the paths of a model.</summary>
    public static ShardSets Of(IEnumerable<string> paths)
    {
        var sets = new SortedDictionary<string, SortedDictionary<int, ShardName>>(StringComparer.Ordinal);
        List<string> present = [], missing = [], duplicates = [];
        var all = paths.ToList();
        foreach (var path in all)
        {
            if (ShardName.Parse(path) is not { } name) continue;
            present.Add(path);
            if (!sets.TryGetValue(name.Set, out var set)) sets[name.Set] = set = [];
            if (!set.TryAdd(name.Number, name)) duplicates.Add(path);
        }
        var count = 0;
        foreach (var set in sets.Values) count += Lacking(set, missing);
        foreach (var cut in PartSet.Of(all))
        {
            present.AddRange(cut.Parts);
            missing.AddRange(cut.Missing.Take(MaxNamed - missing.Count));
            count += cut.Missing.Length;
        }
        return new ShardSets([.. present], [.. missing], count, [.. duplicates]);
    }

    /// <summary>
    /// Numbers start with 1. Where there is a 0, they start with it, and the total is their count or the last of them.
    /// </summary>
    private static int Lacking(SortedDictionary<int, ShardName> set, List<string> missing)
    {
        var any = set.Values.First();
        var (first, last) = any.StartsWithZero || set.ContainsKey(0) ? (0, any.Total - 1) : (1, any.Total);
        var there = set.Keys.Count(number => number >= first && number <= last);
        var lacking = last - first + 1 - there;
        for (var number = first; number <= last && lacking > 0 && missing.Count < MaxNamed; number++)
            if (!set.ContainsKey(number))
                missing.Add(any.Sibling(number));
        return lacking;
    }
}
