using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Spectre.Console;

namespace WeightSwarm.Cli.Output;

/// <summary>Wraps text to the terminal width.</summary>
internal static partial class Folding
{
    // A long name, path or URL may be broken after these characters.
    private static readonly SearchValues<char> Joints = SearchValues.Create("/-_.,;:&?=@");

    /// <summary>
    /// Returns the width in terminal columns. CJK characters and emoji take two, combining marks none.
    /// </summary>
    public static int WidthOf(string text) => Ascii.IsValid(text) ? text.Length : text.GetCellWidth();

    /// <summary>
    /// Wraps text into lines of at most the given width. Keeps commands together where possible, and numbers with their
    /// units. Breaks overlong words, preferably after a slash or dash.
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

    /// <summary>Returns the end index of the last character that fits. Always includes the first character.</summary>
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

    // An unquoted command after a colon at the end of a sentence is also kept together.
    [GeneratedRegex(@"(?<!\S)'[^']+'\S*|(?<!\S)`[^`]+`\S*|(?<=: )weightswarm [^,;]+$|"
        + @"(?<!\S)[\d.]+ [kMGTPE]?i?B\b\S*|\S+")]
    private static partial Regex Quoted();
}
