using System.Collections.Concurrent;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>A model's rendered card and its task, such as text-generation. Each is empty if unknown.</summary>
internal sealed record ShownCard(Html Body, string Task);

/// <summary>
/// Supplies what a page shows from a model's files: its card (README.md) and its quantisations. A card is kept with the
/// node's other metadata, because the publisher may store no weights. Thread-safe.
/// </summary>
internal sealed class ModelCardStore(
    NodeStore store, IStoredModelSource stored, ModelContentProvider contents, ModelReaderFactory readers,
    StateFolder state, WorkPauseGate pause, Clock clock)
{
    private const int MaxCardBytes = 1 << 20, MaxQuantisations = 40;
    private const long StartDownloadsForMs = 5_000, RetryMs = 3_600_000;
    private static readonly TimeSpan _downloadTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<Hash256, Summary> _byManifest = new();
    private readonly Dictionary<Hash256, long> _retryAtMs = [];
    private readonly AsyncLock _lock = new();
    private readonly RenderedCardCache _rendered = new(Path.Combine(state.FolderPath, "rendered-cards"));

    /// <summary>Lists the quantisations of a model's GGUF files; none while its manifest is missing.</summary>
    public ImmutableArray<string> ListQuantisations(CatalogueEntry entry) => Describe(entry)?.Quantisations ?? [];

    public bool HasCard(CatalogueEntry entry) =>
        Describe(entry)?.Card is { } card && store.Content.GetSize(card.Sha256) is not null;

    /// <summary>Returns what a page shows of a model's card, if it has one that has been fetched.</summary>
    public ShownCard ReadCard(CatalogueEntry entry)
    {
        if (Describe(entry)?.Card is not { } card || store.Content.Read(card.Sha256).Bytes is not { } bytes)
            return new ShownCard(Html.None, ModelMetadataReplyMapper.FindTask(entry, []));
        return new ShownCard(_rendered.Get(card.Sha256, bytes), ModelMetadataReplyMapper.FindTask(entry, bytes));
    }

    /// <summary>Deletes the rendered cards of all models but these.</summary>
    public void KeepRendered(IEnumerable<CatalogueEntry> entries) =>
        _rendered.KeepOnly(entries.Select(entry => Describe(entry)?.Card?.Sha256).OfType<Hash256>());

    /// <summary>
    /// Copies the missing cards that are on this node, and downloads others for a few seconds. Returns whether any
    /// arrived. A card that cannot be had is left out, and a failed download is repeated after an hour.
    /// </summary>
    public async Task<bool> FetchMissingAsync(SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        using var turn = await _lock.EnterAsync(cancellation);
        var (hasNew, downloadUntilMs) = (false, (long?)null);
        foreach (var entry in snapshot.View!.Models.Select(model => model.Entry))
        {
            cancellation.ThrowIfCancellationRequested();
            if (Describe(entry)?.Card is not { } card || HasCard(entry) || pause.IsPaused
                || snapshot.Declines.FindMatchingRule(entry) is not null) continue;
            try
            {
                SiteFolder.RequireSpace(store.Content.Folder, card.Bytes);
                var path = LocalModelFileLocator.CreatePathResolver(stored, entry.ModelId)(card);
                if (path is not null && Put(card, DiskFiles.TryRead(path, MaxCardBytes))) hasNew = true;
                else if (IsDue(entry)) hasNew |= await DownloadAsync(entry, card, cancellation);
            }
            catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException
                or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                // The page works without its card.
            }
        }

        return hasNew;

        bool IsDue(CatalogueEntry entry)
        {
            var nowMs = clock.Now.MonotonicMs;
            return nowMs >= _retryAtMs.GetValueOrDefault(entry.ModelId, long.MinValue)
                && ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId).IsEmpty
                && nowMs < (downloadUntilMs ??= nowMs + StartDownloadsForMs);
        }
    }

    private async Task<bool> DownloadAsync(CatalogueEntry entry, ManifestFile card, CancellationToken cancellation)
    {
        _retryAtMs[entry.ModelId] = clock.Now.MonotonicMs + RetryMs;
        using var timeout = new CancellationTokenSource(_downloadTimeout, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        if ((await contents.GetAsync(entry.FirstCommit, either.Token)).Content is not { } content) return false;
        await using var reader = readers.Create(usesOrigin: false);
        await foreach (var (_, bytes) in reader.ReadFilesAsync(content, [card], (_, _) => true, either.Token))
            return Put(card, bytes);
        return false;
    }

    private bool Put(ManifestFile card, byte[]? bytes)
    {
        if (bytes is null || Hash256.Compute(bytes) != card.Sha256) return false;
        store.Content.Put(bytes);
        return true;
    }

    private Summary? Describe(CatalogueEntry entry)
    {
        var hash = entry.GetLatestCommit().ManifestHash;
        if (_byManifest.TryGetValue(hash, out var known)) return known;
        if (store.Content.Read(hash).Bytes is not { } bytes
            || Manifest.Parse(bytes).Manifest?.Files is not { } files) return null;
        return _byManifest[hash] = new Summary(
            files.FirstOrDefault(file => file.Bytes is > 0 and <= MaxCardBytes
                && file.Path.Equals("README.md", StringComparison.OrdinalIgnoreCase)),
            [.. ModelMetadataReplyMapper.ListQuantisations(files).Take(MaxQuantisations)]);
    }

    private sealed record Summary(ManifestFile? Card, ImmutableArray<string> Quantisations);
}
