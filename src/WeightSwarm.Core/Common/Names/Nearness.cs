using System.Collections.Immutable;

namespace WeightSwarm.Core.Common.Names;

/// <summary>Which of the names that there are somebody meant who typed another one.</summary>
public static class Nearness
{
    private const int MaxNames = 3, ShortestBeginning = 3;

    /// <summary>Up to three names that are spelled much like what was typed, the nearest first.</summary>
    public static ImmutableArray<string> Of(string typed, IEnumerable<string> names) =>
        Of(typed, names, name => Distance(typed, name));

    /// <summary>The same, where names are compared in another way.</summary>
    /// <param name="typed">Of a longer word more letters may be wrong.</param>
    /// <param name="names">Those that there are.</param>
    /// <param name="distance">How many letters of the name are wrong.</param>
    public static ImmutableArray<string> Of(string typed, IEnumerable<string> names, Func<string, int> distance)
    {
        if (typed.Length == 0) return [];
        // Of a short word hardly anything is left after two changes.
        var most = Math.Min(Math.Max(2, typed.Length / 4), typed.Length / 2);
        return
        [
            .. names.Distinct(StringComparer.Ordinal).Select(name => (Name: name, Distance: distance(name)))
                .Where(near => near.Distance <= most)
                .OrderBy(near => near.Distance).ThenBy(near => near.Name, StringComparer.Ordinal)
                .Take(MaxNames).Select(near => near.Name),
        ];
    }

    /// <summary>
    /// How many letters are wrong in any letter case; 1 where the rest of the name is missing, however long that is.
    /// </summary>
    public static int Distance(string typed, string name)
    {
        (typed, name) = (AsciiCase.Lower(typed), AsciiCase.Lower(name));
        if (typed == name) return 0;
        var isBeginning = typed.Length >= ShortestBeginning && name.StartsWith(typed, StringComparison.Ordinal);
        return isBeginning ? 1 : EditDistance.Of(typed, name);
    }

    /// <summary>"did you mean A, B? ", to stand before another remedy; empty where there is no name.</summary>
    public static string Question(IReadOnlyCollection<string> names) =>
        names.Count == 0 ? "" : $"did you mean {string.Join(", ", names)}? ";
}
