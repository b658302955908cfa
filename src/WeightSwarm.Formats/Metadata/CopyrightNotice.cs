using System.Text.RegularExpressions;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Recognises the copyright lines of a licence file, which may have only years and one short name.</summary>
internal static partial class CopyrightNotice
{
    private const int MaxLength = 200, MaxOwnWords = 3;
    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    // The words that may accompany a name, and the placeholders of the standard texts.
    private static readonly string[] _commonWords =
        """
        ab affiliates ag ai and author authors b bv c co company contributors copyright corp corporation developers
        foundation fullname gmbh group holder holders inc institute its lab laboratory labs limited llc ltd name of or
        owner present project pte s sa sas team technologies technology the university v year yyyy
        """.Split(' ', '\n');

    /// <summary>Whether a character may be part of a word, in any script.</summary>
    public static bool IsSignificant(char c) => char.IsLetterOrDigit(c) || char.IsSurrogate(c);

    /// <summary>Returns a text without its copyright lines, and without lines that repeat part of one.</summary>
    public static string RemoveAll(string text)
    {
        var lines = ReservationRegex().Replace(text, ".").Split('\n', '\r').ToLookup(IsNotice);
        var first = lines[true].FirstOrDefault("");
        return string.Join('\n', lines[false].Where(
            line => line.Any(IsSignificant) && !first.Contains(line.Trim(' ', '.', '#'), StringComparison.Ordinal)));
    }

    /// <summary>Whether a text is at most one name, such as "Acme Robotics, Inc. and its affiliates".</summary>
    public static bool IsName(string text)
    {
        if (text.Length > MaxLength) return false;
        text = InstituteRegex().Replace(text, " ");
        // Other scripts have no capitals or spaces that tell a name from a sentence.
        if (text.Any(c => IsSignificant(c) && c > '\u024F') || ConditionRegex().IsMatch(text)) return false;
        var clauses = ClauseEndRegex().Split(AddressRegex().Replace(text, " ")).Select(ListOwnWords)
            .Where(words => words.Count > 0).ToList();
        return clauses is [] or [[_]]
            || (clauses is [{ Count: <= MaxOwnWords } name] && name.TrueForAll(word => word.Any(char.IsUpper)));
    }

    private static bool IsNotice(string line) => StartRegex().IsMatch(line) && IsName(line);

    private static List<string> ListOwnWords(string clause) =>
    [
        .. WordRegex().Matches(clause).Select(word => word.Value)
            .Where(word => !_commonWords.Contains(word, StringComparer.OrdinalIgnoreCase)),
    ];

    [GeneratedRegex(@"^\W*(copyright|\(c\)|©)", AnyCase)]
    private static partial Regex StartRegex();

    [GeneratedRegex(@"all\s+rights\s+reserved", AnyCase)]
    private static partial Regex ReservationRegex();

    [GeneratedRegex(@"\b(Institute|Center|Centre) for\b")]
    private static partial Regex InstituteRegex();

    [GeneratedRegex(@"[\w.+-]+@[\w.-]+")]
    private static partial Regex AddressRegex();

    [GeneratedRegex(@"[^\w\s.&'-]|(?<!\b[A-Z])\.\s|\s-|-\s|--")]
    private static partial Regex ClauseEndRegex();

    [GeneratedRegex(@"\p{L}+")]
    private static partial Regex WordRegex();

    // "Acme Research Only" has the form of a name.
    [GeneratedRegex(
        @"\b(no|not|non|never|nc|nd|only|solely|for|to|if|uses?|usage|must|unless|except|without|terms|banned)\b" +
        "|commerc|profit|prohibit|forbid|restrict|exclu|proprietar|confidential|academic|personal|educational" +
        @"|internal\b|evaluat|purpose|requir|licens|permi|allow|distribut|resale|modifi|militar|denied",
        AnyCase)]
    private static partial Regex ConditionRegex();
}
