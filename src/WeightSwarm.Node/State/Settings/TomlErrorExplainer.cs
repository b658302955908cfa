using System.Text.RegularExpressions;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Explains common syntax errors in the configuration file to users who do not know TOML.</summary>
internal static partial class TomlErrorExplainer
{
    /// <summary>The replacement character that the decoder substitutes for invalid UTF-8.</summary>
    public const char ReplacementChar = '\uFFFD';

    private const string Quotes = "\"'“”„‟‘’‚«»`";

    /// <summary>Describes the error in a raw line of the file and how to fix it, given the parser's message.</summary>
    public static string Explain(string line, string message)
    {
        if (line.Contains(ReplacementChar, StringComparison.Ordinal))
            return "the line contains a character that is not valid UTF-8: save the file as UTF-8";
        if (line.Any(c => c != ' ' && char.GetUnicodeCategory(c) == UnicodeCategory.SpaceSeparator))
            return "the line contains a non-standard space, as is common in text copied from web pages: retype it";
        if (message.Contains("already defined", StringComparison.Ordinal))
            return $"{GetKey(line)} is already defined above: remove one of the two";
        if (line.TrimStart().StartsWith('[')) return "write a section as [name], on a line of its own";
        if (PairRegex().Match(line) is not { Success: true } pair)
            return ColonRegex().Match(line) is { Success: true } colon
                ? $"write {colon.Groups[1].Value} = {Quote(colon.Groups[2].Value)}"
                : "this is not a setting: write NAME = VALUE, or start a comment with #";
        var (name, value) = (pair.Groups[1].Value, pair.Groups[2].Value);
        if (value.Length == 0) return $"{name} has no value: add one after the =, or comment out the line with #";
        if (value[0] is '"' && value.Contains('\\', StringComparison.Ordinal))
            return $"\\ is an escape character inside \"…\": write {name} = '{value.Trim('"')}'";
        if (value[0] is '[' or '{') return $"the list for {name} is not closed, or has no commas between its values";
        return $"text must be quoted: write {name} = {Quote(value)}";
    }

    /// <summary>Whether the line opens a section header without closing it.</summary>
    public static bool IsOpenSection(string line) =>
        line.TrimStart().StartsWith('[') && !line.Contains(']', StringComparison.Ordinal);

    private static string GetKey(string line) => line.Split('=')[0].Trim();

    private static string Quote(string value)
    {
        var bare = value.Trim().Trim(Quotes.ToCharArray()).Trim();
        return bare is "true" or "false" || bare.All(char.IsAsciiDigit) ? bare : $"\"{bare}\"";
    }

    [GeneratedRegex(@"^\s*([\w.-]+)\s*=\s*(.*?)\s*(?:#.*)?$")]
    private static partial Regex PairRegex();

    [GeneratedRegex(@"^\s*([\w.-]+)\s*(?::\s*|\s)([^=]+?)\s*(?:#.*)?$")]
    private static partial Regex ColonRegex();
}
