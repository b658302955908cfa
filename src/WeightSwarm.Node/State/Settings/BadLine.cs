using System.Globalization;
using System.Text.RegularExpressions;

namespace WeightSwarm.Node.State.Settings;

/// <summary>What people get wrong in TOML, in words for them: most do not know that it is called so.</summary>
internal static partial class BadLine
{
    /// <summary>What a reader puts in place of bytes that are no UTF-8.</summary>
    public const char NotUtf8 = '\uFFFD';

    private const string Quotes = "\"'“”„‟‘’‚«»`";

    /// <summary>What is wrong with a line, and what to write.</summary>
    /// <param name="line">As it stands in the file.</param>
    /// <param name="message">The parser's.</param>
    public static string Explain(string line, string message)
    {
        if (line.Contains(NotUtf8, StringComparison.Ordinal))
            return "a letter in it is not in UTF-8: save the file with that encoding";
        if (line.Any(c => c != ' ' && char.GetUnicodeCategory(c) == UnicodeCategory.SpaceSeparator))
            return "a space in it is not a plain one, as happens to text copied from web pages: type it anew";
        if (message.Contains("already defined", StringComparison.Ordinal))
            return $"{First(line)} stands above already: keep one of the two";
        if (line.TrimStart().StartsWith('[')) return "a section is written as [name], in a line of its own";
        if (Pair().Match(line) is not { Success: true } pair)
            return Colon().Match(line) is { Success: true } colon
                ? $"write {colon.Groups[1].Value} = {Quoted(colon.Groups[2].Value)}"
                : "this is no setting: write NAME = VALUE, or # before a remark";
        var (name, value) = (pair.Groups[1].Value, pair.Groups[2].Value);
        if (value.Length == 0) return $"{name} has no value: write one behind the =, or # before the line";
        if (value[0] is '"' && value.Contains('\\', StringComparison.Ordinal))
            return $"within \"…\" a \\ has a meaning of its own: write {name} = '{value.Trim('"')}'";
        if (value[0] is '[' or '{') return $"the list of {name} is not closed, or has no commas between its values";
        return $"a text needs quotes: write {name} = {Quoted(value)}";
    }

    /// <summary>Whether a section's name begins in a line, and does not end there.</summary>
    public static bool IsOpenSection(string line) =>
        line.TrimStart().StartsWith('[') && !line.Contains(']', StringComparison.Ordinal);

    private static string First(string line) => line.Split('=')[0].Trim();

    private static string Quoted(string value)
    {
        var bare = value.Trim().Trim(Quotes.ToCharArray()).Trim();
        return bare is "true" or "false" || bare.All(char.IsAsciiDigit) ? bare : $"\"{bare}\"";
    }

    [GeneratedRegex(@"^\s*([\w.-]+)\s*=\s*(.*?)\s*(?:#.*)?$")]
    private static partial Regex Pair();

    [GeneratedRegex(@"^\s*([\w.-]+)\s*(?::\s*|\s)([^=]+?)\s*(?:#.*)?$")]
    private static partial Regex Colon();
}
