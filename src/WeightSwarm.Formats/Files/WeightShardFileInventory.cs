using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// A model's present and missing weight shard files, judging by file names. Parts of split files count as shards. All
/// missing shards are counted, but only the first <see cref="MaxNamed"/> are named. Duplicates have the same shard
/// number as another file in their set. Immutable.
/// </summary>
public sealed record WeightShardFileInventory(
    ImmutableArray<string> Present, ImmutableArray<string> Missing, int MissingCount, ImmutableArray<string> Duplicates)
{
    /// <summary>Maximum number of missing shards listed by name.</summary>
    public const int MaxNamed = 64;

    /// <summary>Groups a model's weight shard files into numbered sets.</summary>
    public static WeightShardFileInventory FromPaths(IEnumerable<string> paths)
    {
        var sets = new SortedDictionary<string, SortedDictionary<int, ShardFileName>>(StringComparer.Ordinal);
        List<string> present = [], missing = [], duplicates = [];
        var all = paths.ToList();
        foreach (var path in all)
        {
            if (ShardFileName.Parse(path) is not { } name) continue;
            present.Add(path);
            var set = sets.GetOrAdd(name.SetKey);
            if (!set.TryAdd(name.Number, name)) duplicates.Add(path);
        }
        var count = 0;
        foreach (var set in sets.Values) count += CollectMissing(set, missing);
        foreach (var splitFile in SplitFileSet.FromPaths(all))
        {
            present.AddRange(splitFile.Parts);
            missing.AddRange(splitFile.Missing.Take(MaxNamed - missing.Count));
            count += splitFile.Missing.Length;
        }
        return new WeightShardFileInventory([.. present], [.. missing], count, [.. duplicates]);
    }

    /// <summary>
    /// Lists and counts missing shards. Numbering starts at 1 unless shard 0 exists. In that case the total in the file
    /// names may mean either the shard count or the last shard's number.
    /// </summary>
    private static int CollectMissing(SortedDictionary<int, ShardFileName> set, List<string> missing)
    {
        var any = set.Values.First();
        var (first, last) = any.StartsWithZero || set.ContainsKey(0) ? (0, any.Total - 1) : (1, any.Total);
        var presentCount = set.Keys.Count(number => number >= first && number <= last);
        var missingCount = last - first + 1 - presentCount;
        for (var number = first; number <= last && missingCount > 0 && missing.Count < MaxNamed; number++)
            if (!set.ContainsKey(number))
                missing.Add(any.GetSiblingPath(number));
        return missingCount;
    }
}
