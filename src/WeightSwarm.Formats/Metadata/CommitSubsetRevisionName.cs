using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Creates the revision name for a model that contains only some of a Git commit's files.</summary>
public static class CommitSubsetRevisionName
{
    private const int TagLength = 8;

    /// <summary>
    /// Returns COMMIT+SUFFIX, where the suffix is 8 hexadecimal digits of a hash of the sorted paths.
    /// </summary>
    public static string GetRevision(string commit, IEnumerable<string> paths)
    {
        var all = string.Join('\n', paths.Order(StringComparer.Ordinal));
        return $"{commit}+{Hash256.Compute(Encoding.UTF8.GetBytes(all)).ToString()[..TagLength]}";
    }
}
