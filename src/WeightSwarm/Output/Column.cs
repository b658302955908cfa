namespace WeightSwarm.Cli.Output;

/// <summary>A table column.</summary>
/// <param name="Heading">Upper-case heading.</param>
/// <param name="IsRightAligned">Right-aligned, as for numbers. Such a column is never wrapped.</param>
/// <param name="IsOptional">Omitted if the terminal is too narrow for all columns.</param>
internal sealed record Column(string Heading, bool IsRightAligned, bool IsOptional)
{
    /// <param name="text">The heading, optionally prefixed with '&gt;' (right-aligned) and '?' (optional).</param>
    public static Column Parse(string text)
    {
        var heading = text.TrimStart('>', '?');
        var marks = text[..^heading.Length];
        return new Column(heading, marks.Contains('>'), marks.Contains('?'));
    }

    /// <summary>The heading in sentence case, such as "Proposed by".</summary>
    public string Label => Heading[..1] + Heading[1..].ToLowerInvariant();
}
