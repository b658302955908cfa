using System.Buffers;
using System.Text.RegularExpressions;
using Spectre.Console;

namespace WeightSwarm.Cli.Output;

internal static partial class TextWrapper
{
    // A long name or path may be broken after these characters.
    private static readonly SearchValues<char> _breakChars = SearchValues.Create("/-_.,;:&?=@");

    /// <summary>Returns the width in columns. CJK characters and emoji take two, combining marks none.</summary>
    public static int GetWidth(string text) => Ascii.IsValid(text) ? text.Length : text.GetCellWidth();

    /// <summary>
    /// Wraps text into lines of at most the given width. Keeps quotations together where possible, and numbers with
    /// their units. Breaks overlong words, preferably after a slash or dash. Commands and links are never broken,
    /// because they could not be copied: an overlong one gets a line of its own, which the terminal folds.
    /// </summary>
    public static IReadOnlyList<string> Wrap(string text, int columns)
    {
        if (GetWidth(text) <= columns) return [text];
        var lines = new List<string>();
        var line = "";
        foreach (var word in TokenPattern().Matches(text).SelectMany(match => SplitToken(match, columns)))
        {
            if (line.Length > 0 && GetWidth(line) + 1 + GetWidth(word) > columns)
            {
                lines.Add(line);
                line = "";
            }
            line += line.Length == 0 ? word : $" {word}";
        }
        if (line.Length > 0 || lines.Count == 0) lines.Add(line);
        return lines;
    }

    /// <summary>Returns the width of the widest word, command or link.</summary>
    public static int GetMinWidth(string text) => TokenPattern().Matches(text)
        .SelectMany(match => match.Groups["whole"].Success ? [match.Value] : match.Value.Split(' '))
        .Select(GetWidth).DefaultIfEmpty().Max();

    private static IEnumerable<string> SplitToken(Match token, int columns) =>
        token.Groups["whole"].Success || GetWidth(token.Value) <= columns
            ? [token.Value]
            : token.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .SelectMany(word => SplitWord(word, columns));

    private static IEnumerable<string> SplitWord(string word, int columns)
    {
        while (GetWidth(word) > columns)
        {
            var end = FindFittingEnd(word, columns);
            if (word.AsSpan(0, end).LastIndexOfAny(_breakChars) is var breakAt and > 0) end = breakAt + 1;
            yield return word[..end];
            word = word[end..];
        }
        yield return word;
    }

    /// <summary>Returns the index at which to break a word to fit the width, keeping at least one character.</summary>
    private static int FindFittingEnd(string word, int columns)
    {
        var end = StringInfo.GetNextTextElementLength(word);
        while (end < word.Length)
        {
            var next = end + StringInfo.GetNextTextElementLength(word.AsSpan(end));
            if (GetWidth(word[..next]) > columns) break;
            end = next;
        }
        return end;
    }

    [GeneratedRegex("""
        (?<whole>
            (?<!\S) \(? `[^`]+` \S*                                     # a command in backticks
          | (?<!\S) \(? '(sudo|\S*weightswarm)\ ([^']|(?<=\ )'[^']*')+' \S*   # in quotes, with quoted arguments
          | (?<=^|:\ |,\ or\ ) (sudo\ )? (/\S*/)? weightswarm\ [a-z-]+ (\ ('[^']*'|[^\s,;(']+))* \S*   # unquoted
          | \S* (https?://|magnet:\?|wsw1) \S*                          # a link or an invite
        )
        | (?<!\S)'[^']+'\S* | (?<!\S)[\d.]+\ [kMGTPE]?i?B\b\S* | \S+
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex TokenPattern();
}
