namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Estimates the work of parsing a text. The parser cannot be interrupted, and takes quadratic time in the delimiters
/// of a paragraph or table, and in the nesting of lists and quotes.
/// </summary>
internal static class MarkdownCost
{
    // The weights of scanning one character and of continuing one nested block, relative to a step.
    private const int CharactersPerStep = 8, StepsPerLevel = 16;

    /// <summary>Returns the worst case for these lines, in steps of a few nanoseconds.</summary>
    public static long Estimate(string[] lines)
    {
        long steps = 0, maxDepth = 0, delimiters = 0, inlines = 0, length = 0;
        foreach (var line in lines.Append(""))
        {
            long depth = line.TakeWhile(" \t>-+*.)0123456789".Contains).Count(c => c != ' ');
            maxDepth = Math.Max(maxDepth, depth);
            steps += maxDepth * (depth + StepsPerLevel);
            delimiters += line.Count("[]*_|".Contains);
            inlines += 1 + line.Count("<&`\\!".Contains);
            length += line.Length;
            if (line.AsSpan().ContainsAnyExcept(' ', '\t')) continue;
            steps += (delimiters + inlines) * (delimiters + length / CharactersPerStep);
            delimiters = inlines = length = 0;
        }
        return steps;
    }
}
