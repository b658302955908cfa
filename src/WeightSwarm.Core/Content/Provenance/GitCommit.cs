namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// A commit's self-declared author or committer. <c>Name</c> includes the email address, as git writes it, and may be
/// empty. <c>UnixS</c> is Unix time in seconds, or 0 if absent.
/// </summary>
public sealed record GitPerson(string Name, long UnixS);

/// <summary>
/// An immutable, parsed git commit. <c>Tree</c> is the root tree's id, <c>Parents</c> the number of parents and
/// <c>Title</c> the first line of the message, possibly empty. A signature is detected but not verified.
/// </summary>
public sealed record GitCommit(
    string Tree, int Parents, GitPerson Author, GitPerson Committer, bool IsSigned, string Title)
{
    private const int IdLength = 40;

    // 9999-12-31. Later times cannot be displayed and are treated as absent.
    private const long MaxUnixSeconds = 253_402_300_799;

    private static readonly GitPerson _unknownPerson = new("", 0);

    /// <summary>Parses a commit object. Returns null if it is malformed.</summary>
    public static GitCommit? Parse(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetString(bytes);
        var end = text.IndexOf("\n\n", StringComparison.Ordinal);
        var headers = (end < 0 ? text : text[..end]).Split('\n');
        var tree = GetHeaderValues(headers, "tree").FirstOrDefault("");
        if (!headers[0].StartsWith("tree ", StringComparison.Ordinal) || tree.Length != IdLength ||
            !tree.All(char.IsAsciiHexDigitLower)) return null;
        return new GitCommit(
            tree, GetHeaderValues(headers, "parent").Count(), ParsePerson(headers, "author"),
            ParsePerson(headers, "committer"),
            GetHeaderValues(headers, "gpgsig").Any(), end < 0
                ? "" : text[(end + 2)..].TrimStart('\n').Split('\n')[0].Trim());
    }

    private static IEnumerable<string> GetHeaderValues(string[] headers, string key) => headers
        .Where(line => line.StartsWith(key + " ", StringComparison.Ordinal)).Select(line => line[(key.Length + 1)..]);

    /// <summary>Parses "NAME &lt;MAIL> SECONDS ZONE".</summary>
    private static GitPerson ParsePerson(string[] headers, string key)
    {
        if (GetHeaderValues(headers, key).FirstOrDefault() is not { } line) return _unknownPerson;
        var end = line.LastIndexOf('>') + 1;
        var time = line[end..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault("");
        var isTime = long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds);
        return new GitPerson(line[..end].Trim(), isTime && seconds <= MaxUnixSeconds ? seconds : 0);
    }
}
