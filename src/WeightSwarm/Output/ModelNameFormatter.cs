namespace WeightSwarm.Cli.Output;

/// <summary>
/// Formats model names, adding the revision only where a name is ambiguous among the models shown together.
/// </summary>
internal sealed class ModelNameFormatter(IEnumerable<(string Name, string Revision)> models)
{
    private readonly HashSet<string> _ambiguous =
        [.. models.Distinct().GroupBy(model => model.Name).Where(g => g.Count() > 1).Select(g => g.Key)];

    /// <summary>Returns "org/model" or "org/model@d3bb257b8e3b".</summary>
    public string Format(string name, string revision) =>
        _ambiguous.Contains(name) ? $"{name}@{DisplayFormatter.Abbreviate(revision)}" : name;
}
