using System.Text.RegularExpressions;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Keeps other people's text in an alert from becoming a link, a picture, formatting or a mention in a chat. Slack has
/// no escape character, so the characters of markup are replaced with similar ones.
/// </summary>
internal static partial class ChatText
{
    private const string Markup = "[]*_~|\\@", Similar = "［］∗＿∼¦⧵＠";

    /// <summary>
    /// Leaves commands in backticks as they are, so that they can be pasted. Other people's text has no backticks: see
    /// <see cref="Core.Common.Names.PlainText.Sanitise"/>. A URL gets backticks, so it is not linked or previewed.
    /// </summary>
    public static string Defuse(string text)
    {
        // Slack acts on these even in backticks.
        text = GroupMention().Replace(text, "").Replace('<', '‹').Replace('>', '›');
        return Token().Replace(text, token =>
            token.Groups["command"].Success ? token.Value
            : token.Groups["url"].Success ? $"`{token.Value}`"
            : $"{Similar[Markup.IndexOf(token.Value[0], StringComparison.Ordinal)]}");
    }

    [GeneratedRegex(@"@+(?=everyone|here|channel|all\b)", RegexOptions.IgnoreCase)]
    private static partial Regex GroupMention();

    // Inside a word, as in Q4_K_M and ORG/MODEL@COMMIT, an underscore and an at sign are not markup.
    [GeneratedRegex(
        """
        (?<command>`[^`\n]+`)
        | (?<url>(?:[a-z]{2,5}://|www\.) [^\s`]* [^\s`.,;:)'"])
        | [][*~|\\] | (?<![a-z0-9])[_@] | _(?![a-z0-9])
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();
}
