using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>
/// Groups the problems that need the owner's attention into action items, so that the CLI and the dashboard count them
/// the same way.
/// </summary>
public static class DiagnosticGrouper
{
    private const string Note = "note";

    /// <summary>
    /// Groups problems in their given order, omitting notes. Problems with the same remedy share a group, unless they
    /// are about a particular item such as a model or a folder. A next step leads its group.
    /// </summary>
    public static IReadOnlyList<IReadOnlyList<TroubleInfo>> Group(IEnumerable<TroubleInfo> diagnostics)
    {
        var items = new List<List<TroubleInfo>>();
        foreach (var diagnostic in diagnostics.Where(t => t.Gravity != Note))
            if (diagnostic is { About.Length: 0, Remedy.Length: > 0 }
                && items.Find(item => item[0].About.Length == 0 && item[0].Remedy == diagnostic.Remedy) is { } same)
                same.Add(diagnostic);
            else items.Add([diagnostic]);
        return items;
    }

    /// <summary>Returns the note to show as the next step; null if there is none, or a problem comes first.</summary>
    public static TroubleInfo? FindNextStep(IReadOnlyCollection<TroubleInfo> diagnostics) =>
        diagnostics.All(t => t.Gravity == Note) ? diagnostics.FirstOrDefault(t => t.NextStep) : null;

    /// <summary>Returns a sentence for each problem of a group. A shared cause is given only the first time.</summary>
    public static IEnumerable<string> Describe(IEnumerable<TroubleInfo> group)
    {
        HashSet<string> causes = [];
        foreach (var text in group.Select(problem => problem.Text))
        {
            var start = text.IndexOf(", because ", StringComparison.Ordinal);
            var isRepeated = start >= 0 && !causes.Add(text[start..]);
            yield return $"{(isRepeated ? text[..start] : text)}.";
        }
    }
}
