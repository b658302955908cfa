namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// Converts between a dataset's repository, datasets/ORG/NAME, and its catalogue name, ORG/NAME.dataset. Released
/// daemons accept only ORG/MODEL, and would take ORG/NAME for the model of that name. A model's name may have the same
/// suffix, so an entry is a dataset only if its source says so too. A model's repository is its name.
/// </summary>
public static class DatasetName
{
    /// <summary>The start of a dataset's repository.</summary>
    public const string Prefix = "datasets/";
    /// <summary>The end of a dataset's catalogue name.</summary>
    public const string Suffix = ".dataset";

    private const string Scheme = "hf://";

    /// <summary>Whether a repository is a dataset.</summary>
    public static bool IsDataset(string repository) => repository.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether the catalogue entry with this name and source is a dataset.</summary>
    public static bool IsDataset(string name, string source) =>
        source.StartsWith(Scheme + Prefix, StringComparison.Ordinal) && name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Returns a repository's ORG/NAME, which Hugging Face clients call its id.</summary>
    public static string GetId(string repository) => IsDataset(repository) ? repository[Prefix.Length..] : repository;

    /// <summary>Returns models/ORG/NAME or datasets/ORG/NAME, from which API paths and cache folders derive.</summary>
    public static string GetTypedPath(string repository) => IsDataset(repository) ? repository : $"models/{repository}";

    /// <summary>Returns the name under which a repository is catalogued.</summary>
    public static string ToCatalogueName(string repository) =>
        IsDataset(repository) ? GetId(repository) + Suffix : repository;

    /// <summary>Returns the source to record for a dataset; null for a model.</summary>
    public static string? ToSource(string repository) => IsDataset(repository) ? Scheme + repository : null;

    /// <summary>
    /// Returns the repository of a catalogue entry. It derives from the name, which a curator's scope restricts.
    /// </summary>
    public static string ToRepository(string name, string source) =>
        IsDataset(name, source) ? ToRepository(name) : name;

    /// <summary>Returns the repository of a dataset, given its catalogue name.</summary>
    public static string ToRepository(string datasetName) => Prefix + datasetName[..^Suffix.Length];
}
