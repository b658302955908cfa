using System.Text.RegularExpressions;

namespace WeightSwarm.Core.Common.Names;

/// <summary>Keeps other people's text from acting as anything but text.</summary>
public static partial class PlainText
{
    /// <summary>
    /// Whether a character can neither control a terminal, nor end or reorder a line. The two zero-width joiners are
    /// allowed, because Persian, Indic scripts and emoji need them.
    /// </summary>
    public static bool IsPrintable(char c) => c is '\u200C' or '\u200D' || char.GetUnicodeCategory(c) is not (
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator
        or UnicodeCategory.ParagraphSeparator);

    /// <summary>Replaces the characters that are not printable. Every output applies this to all its text.</summary>
    public static string ToPrintable(string text, char replacement = '\uFFFD') =>
        !text.AsSpan().ContainsAnyExceptInRange(' ', '~') || text.All(IsPrintable) ? text
            : string.Concat(text.Select(c => IsPrintable(c) ? c : replacement));

    /// <summary>
    /// Makes another member's text safe to include in a message, keeping its length. Apply it where the text is
    /// decoded: in a message, backticks mark a command to copy, and the CLI completes "weightswarm" after punctuation.
    /// </summary>
    public static string Sanitise(string text) =>
        SpaceInCommand().Replace(ToPrintable(text).Replace('`', '’'), "\u00A0");

    [GeneratedRegex("(?<=(?:['(]|[:&] |, or |sudo )weightswarm) ")]
    private static partial Regex SpaceInCommand();
}
