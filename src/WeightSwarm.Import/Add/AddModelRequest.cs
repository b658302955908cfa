using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>A request to add the folder or single file at an absolute path.</summary>
public sealed record AddModelRequest(string Path, AddOptions Options)
{
    /// <summary>Base URL from which the files can be downloaded by path; may be empty.</summary>
    public string Origin { get; init; } = "";

    /// <summary>Patterns of files to include that would otherwise be left out.</summary>
    public IReadOnlyCollection<string> Include { get; init; } = [];

    /// <summary>Whether a name that is guessed from the path must be ignored, because nobody confirmed it.</summary>
    public bool IsNameUnconfirmed { get; init; }

    /// <summary>The requesting user, who must be able to read the files; null for a download.</summary>
    public UnixUser? Caller { get; init; }

    /// <summary>
    /// How much of the Git commit was downloaded: all files or a selection. If unknown, it is detected from the folder.
    /// </summary>
    internal ModelFileSetCompleteness Extent { get; init; }

    /// <summary>The model's metadata from Hugging Face or a mirror; null if it was not downloaded from one.</summary>
    internal HubModel? HubModel { get; init; }

    /// <summary>Whether the files are a public commit from nodes of any network, and match its proof.</summary>
    internal bool IsFoundByName { get; init; }

    /// <summary>Whether the hub in <see cref="Origin"/> has just offered the commit without a login.</summary>
    internal bool IsOriginConfirmed { get; init; }

    /// <summary>The licence to use if neither the user nor the files name one; may be empty.</summary>
    internal string FallbackLicence { get; init; } = "";

    /// <summary>The hex info-hashes of the third-party torrent that the files were downloaded from, if any.</summary>
    internal ImmutableArray<string> SourceTorrents { get; init; } = [];

    /// <inheritdoc cref="CatalogueEntry.OllamaLayers"/>
    internal ImmutableArray<V1.OllamaLayer> OllamaLayers { get; init; } = [];

    /// <summary>The publisher's files, if they cannot be read from <see cref="Path"/> itself; otherwise null.</summary>
    internal PublisherFiles? Publisher { get; init; }

    /// <inheritdoc cref="ModelFileFilter.FollowsAllLinks"/>
    internal bool FollowsAllLinks { get; init; }

    /// <summary>The model's name in another registry, such as Ollama's; empty for a Hugging Face model.</summary>
    internal string Source { get; init; } = "";

    /// <summary>
    /// The id of the donated folder that <see cref="Path"/> was downloaded into; the files are moved to their final
    /// place there. Null for the user's own files, which are seeded in place.
    /// </summary>
    internal Guid? Donation { get; init; }

    /// <summary>Fetches the Git commit of a download. If null, it is read from the folder where possible.</summary>
    internal CommitProofSource? FetchProof { get; init; }

    /// <summary>The disks that the files of a download are on; empty for the user's own files.</summary>
    internal ImmutableArray<Disk> Disks { get; init; } = [];

    /// <summary>
    /// Runs a step that reads the files on another thread. Its duration depends on the model, so it has no limit, but
    /// it is abandoned once one of <see cref="Disks"/> counts as hung.
    /// </summary>
    /// <exception cref="VolumeNotRespondingException">A disk of the download hangs.</exception>
    internal Task<T> ReadAsync<T>(Func<T> read, CancellationToken cancellation)
    {
        if (Disks.IsEmpty) return Task.Run(read, cancellation);
        // The calls are nested, so that each disk can abandon the step without making the others count as hung.
        foreach (var disk in Disks.Skip(1))
        {
            var inner = read;
            read = () => disk.Run(inner, Disk.NoLimit);
        }
        return Disks[0].RunAsync(read, Disk.NoLimit);
    }

    /// <inheritdoc cref="ReadAsync{T}"/>
    internal Task ReadAsync(Action read, CancellationToken cancellation) => ReadAsync(
        () =>
        {
            read();
            return true;
        },
        cancellation);
}
