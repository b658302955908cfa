using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.V1;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// A file of a model found on this machine. <c>Path</c> is relative to the model and separated by '/'. The SHA-256 is
/// in hexadecimal, as recorded by the program that stores the file; empty if unknown.
/// </summary>
public sealed record DiscoveredModelFile(string Path, string FullPath, long Bytes, string Sha256)
{
    internal bool IsWeights => WeightFiles.IsWeights(Path, Bytes);
}

/// <summary>A folder in which another program, such as Ollama or LM Studio, stores models.</summary>
/// <param name="Tool">The program's display name, or "folder" for a folder given by the user.</param>
/// <param name="Path">Absolute path.</param>
public sealed record ToolCacheFolder(string Tool, string Path)
{
    /// <summary>
    /// LM Studio's model folder, with links resolved, if it equals, contains or lies inside <see cref="Path"/>;
    /// otherwise empty. Models below it are named after their ORG/MODEL subfolders.
    /// </summary>
    internal string LmStudioRoot { get; init; } = "";
}

/// <summary>
/// A model that another program stores on this machine. Only the headers of its weight files have been read.
/// </summary>
public sealed record DiscoveredModel
{
    /// <summary>The searched folder in which this model was found, such as Ollama's.</summary>
    public required ToolCacheFolder Store { get; init; }

    /// <summary>The model's name as ORG/MODEL; empty if unknown.</summary>
    public required string Name { get; init; }

    /// <summary>Whether the organisation is only the name of the parent folder, so it needs confirmation.</summary>
    public bool IsNameGuessed { get; init; }

    /// <summary>The revision to catalogue; empty to derive it from the content.</summary>
    public string Revision { get; init; } = "";

    /// <summary>The licence as an SPDX identifier; empty if unknown.</summary>
    public string Licence { get; init; } = "";

    /// <summary>The model's full name in Ollama; empty if it was not found there.</summary>
    public string OllamaName { get; init; } = "";

    /// <summary>Location on disk: a folder, a single file, or a manifest that lists the files.</summary>
    public required string Path { get; init; }

    /// <summary>
    /// Whether <see cref="Path"/> holds the model's files under their original relative paths, rather than in a
    /// program-specific layout.
    /// </summary>
    public bool IsPlain { get; init; } = true;

    /// <summary>The model's files; empty if they could not be listed.</summary>
    public ImmutableArray<DiscoveredModelFile> Files { get; init; } = [];

    /// <summary>Files known to be missing.</summary>
    public ImmutableArray<string> Missing { get; init; } = [];

    /// <summary>Why the model cannot be shared as is, apart from missing files; empty if it can.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether there are weights, not just configuration or a tokenizer.</summary>
    public bool HasWeights { get; init; }

    /// <summary>Whether the model is known to have every file of the commit named by <see cref="Revision"/>.</summary>
    public bool IsCompleteCommit { get; init; }

    /// <summary>
    /// The reason to suspect that the model is the user's unpublished work; may be empty. Messages print it after the
    /// model's name.
    /// </summary>
    public string PrivateReason { get; init; } = "";

    /// <summary>The model's tags in Ollama, starting with the one in <see cref="OllamaName"/>.</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>The name, template and parameters with which Ollama pulled the model; null for other models.</summary>
    public OllamaSetupInfo? OllamaSetup { get; init; }

    /// <inheritdoc cref="CatalogueEntry.OllamaLayers"/>
    public ImmutableArray<OllamaLayer> OllamaLayers { get; init; } = [];

    /// <summary>Total size of the files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>The name, or the path if there is no name.</summary>
    public string Title => Name.Length > 0 ? Name : Path;

    /// <summary>
    /// Whether text typed by the user refers to this model. Accepts ORG/MODEL, MODEL, the model's name in Ollama or its
    /// page URL, ignoring case. A name may be followed by :OLLAMA_TAG or :QUANT, and by a prefix of @REVISION.
    /// </summary>
    public bool Matches(string text)
    {
        var (address, tag) = ModelReference.Parse(text).SplitTag();
        string[] names = [Name, Name[(Name.LastIndexOf('/') + 1)..]];
        var inOllama = OllamaModelName.Parse(OllamaName)?.ShortName.Split(':')[0];
        var hasName = names.Contains(LegacyModelNames.Resolve(address.Name), StringComparer.OrdinalIgnoreCase)
            || address.Name.Equals(inOllama, StringComparison.OrdinalIgnoreCase);
        return hasName
            && (address.Revision is "main" || Revision.StartsWith(address.Revision, StringComparison.OrdinalIgnoreCase))
            && ((address.Path.Length == 0 && IsWhole(tag)) || !Select(text).Files.IsEmpty);
    }

    private bool IsWhole(string tag) => tag.Length == 0 || Tags.Contains(tag, StringComparer.OrdinalIgnoreCase);

    /// <summary>Narrows the model to the quantisation in a name, or the file or folder in a URL.</summary>
    public DiscoveredModel Select(string text)
    {
        var (address, tag) = ModelReference.Parse(text).SplitTag();
        var paths = Files.Select(file => file.Path).Where(path => ModelReference.Selects(address.Path, path))
            .ToHashSet();
        if (!IsWhole(tag)) paths = OllamaName.Length > 0 ? [] : [.. CompanionFileFinder.SelectQuantisation(paths, tag)];
        return Without(file => !paths.Contains(file.Path));
    }

    internal DiscoveredModel Without(Predicate<DiscoveredModelFile> isLeftOut)
    {
        var files = Files.RemoveAll(isLeftOut);
        return files.Length == Files.Length ? this : this with
        {
            Files = files,
            IsPlain = false,
            IsCompleteCommit = false,
            Revision = GitCommitProofVerifier.GetCommitId(Revision) is { } commit
                ? CommitSubsetRevisionName.GetRevision(commit, files.Select(file => file.Path)) : "",
        };
    }
}
