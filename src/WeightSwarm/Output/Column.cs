namespace WeightSwarm.Cli.Output;

/// <summary>One column of a table.</summary>
/// <param name="Heading">In capitals.</param>
/// <param name="IsRight">Aligned to the right, as numbers are; such a column is never folded.</param>
/// <param name="CanGo">Left out where the terminal is too narrow for all columns.</param>
internal sealed record Column(string Heading, bool IsRight, bool CanGo)
{
    /// <param name="text">The heading behind its marks: '&gt;' for the right, '?' for a column that can go.</param>
    public static Column Parse(string text)
    {
        var heading = text.TrimStart('>', '?');
        var marks = text[..^heading.Length];
        return new Column(heading, marks.Contains('>'), marks.Contains('?'));
    }

    /// <summary>The heading as a word before a value: "Proposed by".</summary>
    public string Label => Heading[..1] + Heading[1..].ToLowerInvariant();
}
