namespace WeightSwarm.Platform.Linux;

/// <summary>Quotes paths and names for the shell commands that messages suggest to the user.</summary>
public static class ShellQuoting
{
    /// <summary>Formats a path or name as one shell word, quoted if necessary.</summary>
    public static string Quote(string text)
    {
        if (text.Length > 0 && text.All(c => char.IsLetterOrDigit(c) || "/.-_+@=:".Contains(c))) return text;
        return text.Any(NeedsEscape) ? $"$'{string.Concat(text.Select(Escape))}'" : $"'{text.Replace("'", "'\\''")}'";
    }

    // A backtick or a line break would end the command where it is displayed, and start another.
    private static bool NeedsEscape(char c) => c == '`' || !PlainText.IsPrintable(c);

    private static string Escape(char c) => NeedsEscape(c) || c is '\'' or '\\'
        ? string.Concat(Encoding.UTF8.GetBytes([c]).Select(b => $"\\{Convert.ToString(b, 8).PadLeft(3, '0')}"))
        : c.ToString();
}
