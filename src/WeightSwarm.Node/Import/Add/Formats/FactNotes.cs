using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Formats the results of inspecting a model's weights as notes for its owner.</summary>
internal static class FactNotes
{
    private const int MaxOfAKind = 8;

    public static IEnumerable<string> Of(ModelFacts facts) =>
    [
        .. Some(facts.Faults.Select(f => $"broken, but preserved as is: {f}")),
        .. Some(facts.MissingShards.Select(path => $"missing: '{path}'")),
        .. Some(facts.Hazards.Where(h => h.Label != HazardLabels.ContainsPickle)
            .Concat(facts.Hazards.Where(h => h.Label == HazardLabels.ContainsPickle))
            .DistinctBy(h => h.File).Select(h => $"{h.Label}: '{h.File}' {h.Why}")),
        .. Some(facts.Notes),
    ];

    private static List<string> Some(IEnumerable<string> notes)
    {
        var all = notes.ToList();
        if (all.Count <= MaxOfAKind) return all;
        return [.. all.Take(MaxOfAKind), $"and {all.Count - MaxOfAKind} more of this kind"];
    }
}
