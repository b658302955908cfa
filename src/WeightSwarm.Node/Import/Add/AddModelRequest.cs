using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The arguments of an <c>add</c>.</summary>
/// <param name="Path">Absolute path of a folder or a single file.</param>
/// <param name="Name">ORG/MODEL; empty to derive it from the folder.</param>
/// <param name="Licence">Any common spelling; empty to use the model card's. Without either, the files must match a
/// model that is already catalogued.</param>
/// <param name="Revision">Empty to derive it from the content.</param>
/// <param name="Copies">Target number of replicas; 0 uses the network's default.</param>
/// <param name="Force">Whether to accept structurally broken weight files.</param>
/// <param name="Origin">Base URL from which the files can be downloaded by path; may be empty.</param>
internal sealed record AddModelRequest(
    string Path, string Name, string Licence, string Revision, int Copies, bool Force = false, string Origin = "")
{
    /// <summary>Patterns of files to include that would otherwise be left out.</summary>
    public IReadOnlyCollection<string> Include { get; init; } = [];

    /// <summary>Patterns of files to leave out.</summary>
    public IReadOnlyCollection<string> Exclude { get; init; } = [];

    /// <summary>Whether a name that is guessed from the path must be ignored, because nobody confirmed it.</summary>
    public bool IsNameUnconfirmed { get; init; }

    /// <summary>The requesting user, who must be able to read the files; null for a download.</summary>
    public UnixUser? Caller { get; init; }

    /// <summary>
    /// How much of the Git commit was downloaded: all files or a selection. If unknown, it is detected from the folder.
    /// </summary>
    public ModelFileSetCompleteness Extent { get; init; }

    /// <summary>The model's metadata from Hugging Face or a mirror; null if it was not downloaded from one.</summary>
    public HuggingFaceModel? HubModel { get; init; }

    /// <summary>The hex info-hashes of the third-party torrent that the files were downloaded from, if any.</summary>
    public ImmutableArray<string> SourceTorrents { get; init; } = [];

    /// <inheritdoc cref="CatalogueEntry.OllamaLayers"/>
    public ImmutableArray<V1.OllamaLayer> OllamaLayers { get; init; } = [];

    /// <summary>The publisher's files, if they cannot be read from <see cref="Path"/> itself; otherwise null.</summary>
    public ReleasedFiles? Released { get; init; }

    /// <summary>The model's name in another registry, such as Ollama's; empty for a Hugging Face model.</summary>
    public string Source { get; init; } = "";

    /// <summary>
    /// The id of the donated folder that <see cref="Path"/> was downloaded into; the files are moved to their final
    /// place there. Null for the user's own files, which are seeded in place.
    /// </summary>
    public Guid? Donation { get; init; }

    /// <summary>
    /// Fetches the proof that the files belong to a Git commit, given the commit id and file paths. If null, the proof
    /// is read from the folder where possible.
    /// </summary>
    internal Func<string, IReadOnlyList<string>, CancellationToken, Task<GitCommitProof>>? FetchProof { get; init; }
}
