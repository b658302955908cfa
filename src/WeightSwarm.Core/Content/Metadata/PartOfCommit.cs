using System.Text;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Names what is only a part of a commit's files: a revision of its own.</summary>
public static class PartOfCommit
{
    private const int MarkLetters = 8;

    /// <summary>The commit, '+' and a mark that is the same for everybody who has the same files of it.</summary>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="paths">Of the files, in any order.</param>
    public static string Revision(string commit, IEnumerable<string> paths)
    {
        var all = string.Join('\n', paths.Order(StringComparer.Ordinal));
        return $"{commit}+{Hash256.Of(Encoding.UTF8.GetBytes(all)).ToString()[..MarkLetters]}";
    }
}
