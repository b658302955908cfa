using System.Text;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Names a subset of a commit's files as a revision of its own.</summary>
public static class PartialCommit
{
    private const int TagLength = 8;

    /// <summary>Returns the commit, '+' and a tag that depends only on the set of paths.</summary>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="paths">The files' paths, in any order.</param>
    public static string GetRevision(string commit, IEnumerable<string> paths)
    {
        var all = string.Join('\n', paths.Order(StringComparer.Ordinal));
        return $"{commit}+{Hash256.Compute(Encoding.UTF8.GetBytes(all)).ToString()[..TagLength]}";
    }
}
