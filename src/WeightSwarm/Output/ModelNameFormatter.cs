namespace WeightSwarm.Cli.Output;

/// <summary>
/// Formats model names, adding the revision only where a name is ambiguous among the models shown together.
/// </summary>
internal sealed class ModelNameFormatter(IEnumerable<(string Name, string Revision)> models)
{
    private readonly HashSet<string> _ambiguous = FindAmbiguous(models);

    /// <summary>Returns "org/model" or "org/model@d3bb257b8e3b".</summary>
    public string Format(string name, string revision) =>
        _ambiguous.Contains(name) ? $"{name}@{DisplayFormatter.Abbreviate(revision)}" : name;

    private static HashSet<string> FindAmbiguous(IEnumerable<(string Name, string Revision)> models)
    {
        Dictionary<string, string> first = [];
        HashSet<string> ambiguous = [];
        foreach (var (name, revision) in models)
            if (!first.TryAdd(name, revision) && first[name] != revision)
                ambiguous.Add(name);
        return ambiguous;
    }
}
