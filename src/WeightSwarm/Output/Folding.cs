using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Spectre.Console;

namespace WeightSwarm.Cli.Output;

/// <summary>Folds text so that it fits a terminal.</summary>
internal static partial class Folding
{
    // Behind these a long name, path or address may go on in the next line.
    private static readonly SearchValues<char> Joints = SearchValues.Create("/-_.,;:&?=@");

    /// <summary>
    /// Columns that a text takes on a terminal: letters of Chinese, Japanese and Korean and emoji take two, accents
    /// that are put on a letter none.
    /// </summary>
    public static int WidthOf(string text) => Ascii.IsValid(text) ? text.Length : text.GetCellWidth();

    /// <summary>
    /// The lines of a text, at most so many columns each. A command stays together where it can, and a number with its
    /// unit; a word that is too long is parted, behind a slash or dash where it has one.
    /// </summary>
    public static IReadOnlyList<string> Lines(string text, int columns)
    {
        if (WidthOf(text) <= columns) return [text];
        var lines = new List<string>();
        var line = "";
        foreach (var word in Quoted().Matches(text).SelectMany(match => Parts(match.Value, columns)))
        {
            if (line.Length > 0 && WidthOf(line) + 1 + WidthOf(word) > columns)
            {
                lines.Add(line);
                line = "";
            }
            line += line.Length == 0 ? word : $" {word}";
        }
        if (line.Length > 0 || lines.Count == 0) lines.Add(line);
        return lines;
    }

    private static IEnumerable<string> Parts(string text, int columns) => WidthOf(text) <= columns
        ? [text]
        : text.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(word => Parted(word, columns));

    private static IEnumerable<string> Parted(string word, int columns)
    {
        while (WidthOf(word) > columns)
        {
            var end = Fitting(word, columns);
            if (word.AsSpan(0, end).LastIndexOfAny(Joints) is var joint and > 0) end = joint + 1;
            yield return word[..end];
            word = word[end..];
        }
        yield return word;
    }

    /// <summary>Where the last letter ends that fits into so many columns; the first letter always does.</summary>
    private static int Fitting(string word, int columns)
    {
        var end = StringInfo.GetNextTextElementLength(word);
        while (end < word.Length)
        {
            var next = end + StringInfo.GetNextTextElementLength(word.AsSpan(end));
            if (WidthOf(word[..next]) > columns) break;
            end = next;
        }
        return end;
    }

    // A command also ends a sentence without quotes, behind a colon.
    [GeneratedRegex(@"(?<!\S)'[^']+'\S*|(?<!\S)`[^`]+`\S*|(?<=: )weightswarm [^,;]+$|"
        + @"(?<!\S)[\d.]+ [kMGTPE]?i?B\b\S*|\S+")]
    private static partial Regex Quoted();
}
