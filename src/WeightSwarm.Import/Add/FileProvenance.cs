using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Add;

/// <summary>A catalogued model with lost slices. Its manifest is null if no node has that either.</summary>
internal sealed record LostModel(CatalogueEntry Entry, Manifest? Manifest);

/// <summary>
/// The facts about a model's files that depend on where they came from. Each source states them once, when it creates
/// its <see cref="AddModelRequest"/>, so that no step of <c>add</c> asks which source that was. The defaults describe
/// the user's own folder, about which nothing is known.
/// </summary>
internal sealed record FileProvenance
{
    public static FileProvenance OwnFolder { get; } = new();

    // Where the files are

    /// <summary>
    /// The id of the donated folder that the files were downloaded into; they are moved to their final place there.
    /// Null if they are seeded in place.
    /// </summary>
    public Guid? Donation { get; private init; }

    /// <summary>The disk of a download. A step that reads the files is abandoned if it hangs.</summary>
    public Disk? Disk { get; private init; }

    /// <summary>
    /// The files of a download that were hashed but not stored in full, with the number of leading bytes that they
    /// have. Otherwise they are holes, apart from what the inspection reads.
    /// </summary>
    public ImmutableDictionary<string, long> PartialFiles { get; init; } = [];

    /// <summary>Whether other nodes must fetch some of the model from its origin.</summary>
    public bool IsArriving => !PartialFiles.IsEmpty || Donation == Guid.Empty;

    /// <summary>
    /// Whether other programs write to the folder, so that its files may be unfinished or may change. Nobody else
    /// writes to a download, which was verified when it finished.
    /// </summary>
    public bool IsWrittenByOthers { get; private init; } = true;

    /// <inheritdoc cref="ModelFileFilter.FollowsAllLinks"/>
    public bool FollowsAllLinks { get; init; }

    // What is known about the files

    /// <summary>The publisher's files, if they cannot be read from the folder itself; otherwise null.</summary>
    public PublisherFiles? Publisher { get; init; }

    /// <summary>Whether the files match their publisher's hashes, so that a broken one was published so.</summary>
    public bool MatchesPublisher { get; init; }

    /// <summary>Whether the lookup has chosen the files, and compared their licence and earlier entries.</summary>
    public bool WasReviewed { get; init; }

    /// <summary>Whether the source knows if the commit is gated, so that its model card does not count.</summary>
    public bool IsGateKnown { get; init; }

    /// <summary>Whether the files may turn out to be another commit of catalogued weights.</summary>
    public bool MayBeAttached { get; init; } = true;

    /// <summary>Whether Hugging Face may have files of the commit that the folder lacks.</summary>
    public bool MayBeCompletedFromHub { get; init; } = true;

    /// <summary>The lost model that the files are a part of, so that they are no damaged copy; usually null.</summary>
    public LostModel? SurvivorsOf { get; init; }

    /// <summary>How much of their commit the files are. If unknown, it is detected from the folder.</summary>
    public ModelFileSetCompleteness Extent { get; init; }

    /// <summary>Fetches the commit proof. If null, it is read from the folder where possible.</summary>
    public CommitProofSource? FetchProof { get; init; }

    /// <summary>The licence to use if neither the user nor the files name one; may be empty.</summary>
    public string FallbackLicence { get; init; } = "";

    // What the catalogue records

    /// <summary>The commit at which a hub serves the files under the model's name; null if no hub was asked.</summary>
    public string? HubCommit { get; init; }

    /// <summary>The commit's branches, tags and former names; null to read them from the folder.</summary>
    public ModelAliases? Aliases { get; init; }

    /// <summary>Whether the files are a dataset; null if they may be either that or a model.</summary>
    public bool? IsDataset { get; init; }

    /// <summary>The hub's id of the repository; null if it is unknown.</summary>
    public string? RepositoryId { get; init; }

    /// <summary>The licence as the hub tags it; null to take it from the model card.</summary>
    public string? LicenceTag { get; init; }

    /// <summary>The name in another registry, such as Ollama's; empty for a Hugging Face model.</summary>
    public string RegistryName { get; init; } = "";

    /// <summary>The hex info-hashes of the third-party torrent that the files were downloaded from, if any.</summary>
    public ImmutableArray<string> Torrents { get; init; } = [];

    /// <inheritdoc cref="CatalogueEntry.OllamaLayers"/>
    public ImmutableArray<V1.OllamaLayer> OllamaLayers { get; init; } = [];

    /// <inheritdoc cref="CatalogueEntry.WasPublic"/>
    public bool WasPublic { get; init; }

    /// <inheritdoc cref="CatalogueEntry.IsOldCommit"/>
    public bool IsOldCommit { get; init; }

    /// <summary>States the facts that all downloads share. Each downloader adds its own.</summary>
    public static FileProvenance ForDownload(Guid donation, Disk disk) =>
        new() { Donation = donation, Disk = disk, IsWrittenByOthers = false, MayBeAttached = false };
}
