using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Chooses the <c>--files</c> patterns of a command that asks only for files that survive.</summary>
public static class SelectionPatterns
{
    private const int MaxNamedFiles = 8;

    /// <summary>Returns the user's patterns if nothing of them is missing, and otherwise narrower ones.</summary>
    public static ImmutableArray<string> List(NameQuery query, CommitCoverage coverage)
    {
        if (coverage.MissingWanted.IsEmpty) return [.. query.Globs.Select(glob => glob.Argument)];
        var wanted = coverage.Files.Select(file => file.Path).ToList();
        return [.. Compress(wanted, coverage.Missing.Concat(coverage.Paths.Except(wanted)))];
    }

    /// <summary>Matches every wanted path and no other, with few enough patterns for thousands of files.</summary>
    internal static IEnumerable<string> Compress(IEnumerable<string> wanted, IEnumerable<string> others)
    {
        var excluded = others.Order(StringComparer.Ordinal).ToList();
        var mixedTypes = excluded.Select(GetTypePattern).ToHashSet();
        return wanted.Order(StringComparer.Ordinal).GroupBy(GetTypePattern)
            .SelectMany(alike => alike.Select(path => Choose(path, alike.Count()))).Distinct()
            .Select(FileGlob.ToArgument);

        string Choose(string path, int alike)
        {
            var shared = CountSharedPrefix(path, excluded);
            var wholeFolderEnd = path.IndexOf('/', shared);
            if (wholeFolderEnd >= 0) return $"{path[..wholeFolderEnd]}/**";
            var isWholeType = Path.HasExtension(path) && !mixedTypes.Contains(GetTypePattern(path));
            if (alike > 1 && isWholeType) return GetTypePattern(path);
            var hasOwnPrefix = shared < path.Length && !char.IsHighSurrogate(path[shared]);
            return alike > MaxNamedFiles && hasOwnPrefix ? $"{path[..(shared + 1)]}*" : path;
        }
    }

    private static string GetTypePattern(string path) => $"{ModelPath.GetFolder(path)}*{Path.GetExtension(path)}";

    // In a sorted list, a neighbour has the longest common prefix.
    private static int CountSharedPrefix(string path, List<string> sorted)
    {
        var next = ~sorted.BinarySearch(path, StringComparer.Ordinal);
        return sorted.Skip(next - 1).Take(2).Select(other => path.AsSpan().CommonPrefixLength(other.AsSpan()))
            .DefaultIfEmpty().Max();
    }
}
