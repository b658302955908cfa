using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Formats model labels, adding the revision only where a label is ambiguous among the models shown together.
/// </summary>
internal sealed class ModelNameFormatter(IEnumerable<(string Name, string Selection, string Revision)> models)
{
    private readonly HashSet<(string, string)> _ambiguous = FindAmbiguous(models);

    /// <summary>Returns "org/model", "org/model:Q8_0" or "org/model@d3bb257b8e3b".</summary>
    public string Format(string name, string selection, string revision) => ModelLabels.Format(
        name, selection, _ambiguous.Contains((name, selection)) ? DisplayFormatter.Abbreviate(revision) : "");

    private static HashSet<(string, string)> FindAmbiguous(
        IEnumerable<(string Name, string Selection, string Revision)> models)
    {
        Dictionary<(string, string), string> first = [];
        HashSet<(string, string)> ambiguous = [];
        foreach (var (name, selection, revision) in models)
            if (!first.TryAdd((name, selection), revision) && first[(name, selection)] != revision)
                ambiguous.Add((name, selection));
        return ambiguous;
    }
}
