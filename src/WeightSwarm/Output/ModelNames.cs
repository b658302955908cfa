namespace WeightSwarm.Cli.Output;

/// <summary>Names of models as short as they can be told apart: with the revision where there are several.</summary>
/// <param name="models">Everything that is shown together.</param>
internal sealed class ModelNames(IEnumerable<(string Name, string Revision)> models)
{
    private readonly HashSet<string> _ambiguous =
        [.. models.Distinct().GroupBy(model => model.Name).Where(g => g.Count() > 1).Select(g => g.Key)];

    /// <summary>"org/model", or "org/model@d3bb257b8e3b".</summary>
    public string Of(string name, string revision) =>
        _ambiguous.Contains(name) ? $"{name}@{Words.Brief(revision)}" : name;
}
