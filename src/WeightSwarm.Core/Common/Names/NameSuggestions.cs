namespace WeightSwarm.Core.Common.Names;

/// <summary>Suggests known names for a mistyped one.</summary>
public static class NameSuggestions
{
    private const int MaxNames = 3, MinPrefixLength = 3;

    /// <summary>Returns up to three names that resemble the typed one, closest first.</summary>
    public static ImmutableArray<string> Find(string input, IEnumerable<string> names) =>
        Find(input, names, name => ComputeDistance(input, name));

    /// <summary>Returns up to three close names by a custom distance. Longer input tolerates more edits.</summary>
    public static ImmutableArray<string> Find(string input, IEnumerable<string> names, Func<string, int> distance)
    {
        if (input.Length == 0) return [];
        // Two edits would leave almost nothing of a short word.
        var maxDistance = Math.Min(Math.Max(2, input.Length / 4), input.Length / 2);
        return
        [
            .. names.Distinct(StringComparer.Ordinal).Select(name => (Name: name, Distance: distance(name)))
                .Where(near => near.Distance <= maxDistance)
                .OrderBy(near => near.Distance).ThenBy(near => near.Name, StringComparer.Ordinal)
                .Take(MaxNames).Select(near => near.Name),
        ];
    }

    /// <summary>
    /// Returns the case-insensitive edit distance between typed text and a name. If the text is a shorter prefix of the
    /// name and has at least three characters, the distance is 1.
    /// </summary>
    public static int ComputeDistance(string input, string name)
    {
        (input, name) = (AsciiCase.ToLower(input), AsciiCase.ToLower(name));
        if (input == name) return 0;
        var isPrefix = input.Length >= MinPrefixLength && name.StartsWith(input, StringComparison.Ordinal);
        return isPrefix ? 1 : EditDistance.Compute(input, name);
    }

    /// <summary>Returns "did you mean A, B? " for use in an error message, or "" if there are no names.</summary>
    public static string FormatQuestion(IReadOnlyCollection<string> names) =>
        names.Count == 0 ? "" : $"did you mean {string.Join(", ", names)}? ";
}
