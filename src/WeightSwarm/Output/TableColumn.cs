namespace WeightSwarm.Cli.Output;

/// <summary>
/// A table column with an upper-case heading. A right-aligned column is never wrapped, and an optional one is omitted
/// if the terminal is too narrow.
/// </summary>
internal sealed record TableColumn(string Heading, bool IsRightAligned, bool IsOptional)
{
    /// <param name="text">The heading, optionally prefixed with '&gt;' (right-aligned) and '?' (optional).</param>
    public static TableColumn Parse(string text)
    {
        var heading = text.TrimStart('>', '?');
        var marks = text[..^heading.Length];
        return new TableColumn(heading, marks.Contains('>'), marks.Contains('?'));
    }

    /// <summary>The heading in sentence case, such as "Proposed by".</summary>
    public string Label => Heading[..1] + Heading[1..].ToLowerInvariant();
}
