using System.Globalization;
using System.Text;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>Who did something, and when, by their own word.</summary>
/// <param name="Name">With the mail address, as git writes it; may be empty.</param>
/// <param name="UnixS">Seconds since 1970; 0 where it is not said.</param>
public sealed record GitPerson(string Name, long UnixS);

/// <summary>What a commit says of itself. Immutable.</summary>
/// <param name="Tree">Id of its root folder.</param>
/// <param name="Parents">How many commits it follows; more than one: it merges them.</param>
/// <param name="Author">Who made the change.</param>
/// <param name="Committer">Who committed it.</param>
/// <param name="IsSigned">It carries a signature, which is not checked here.</param>
/// <param name="Title">The first line of its message; may be empty.</param>
public sealed record GitCommit(
    string Tree, int Parents, GitPerson Author, GitPerson Committer, bool IsSigned, string Title)
{
    private const int IdLetters = 40;

    // 9999-12-31: what no calendar can show is no time.
    private const long LastS = 253_402_300_799;

    private static readonly GitPerson _nobody = new("", 0);

    /// <summary>Reads a commit object; null for bytes that are none.</summary>
    public static GitCommit? Parse(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetString(bytes);
        var end = text.IndexOf("\n\n", StringComparison.Ordinal);
        var headers = (end < 0 ? text : text[..end]).Split('\n');
        var tree = ValuesOf(headers, "tree").FirstOrDefault("");
        if (!headers[0].StartsWith("tree ", StringComparison.Ordinal) || tree.Length != IdLetters ||
            !tree.All(char.IsAsciiHexDigitLower)) return null;
        return new GitCommit(
            tree, ValuesOf(headers, "parent").Count(), PersonOf(headers, "author"), PersonOf(headers, "committer"),
            ValuesOf(headers, "gpgsig").Any(), end < 0 ? "" : text[(end + 2)..].TrimStart('\n').Split('\n')[0].Trim());
    }

    private static IEnumerable<string> ValuesOf(string[] headers, string key) => headers
        .Where(line => line.StartsWith(key + " ", StringComparison.Ordinal)).Select(line => line[(key.Length + 1)..]);

    /// <summary>"NAME &lt;MAIL> SECONDS ZONE".</summary>
    private static GitPerson PersonOf(string[] headers, string key)
    {
        if (ValuesOf(headers, key).FirstOrDefault() is not { } line) return _nobody;
        var end = line.LastIndexOf('>') + 1;
        var time = line[end..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault("");
        var isTime = long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds);
        return new GitPerson(line[..end].Trim(), isTime && seconds <= LastS ? seconds : 0);
    }
}
