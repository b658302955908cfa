using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Chooses the catalogue entry, manifest and .torrent to use for a locally stored model.</summary>
internal sealed partial class LocalModelMetadataResolver(
    NodeStore store, ReplicaTable table, ReplicaWorkQueue queue, ModelContentProvider contents,
    ILogger<LocalModelMetadataResolver> log)
{
    private readonly ConcurrentDictionary<Hash256, bool> _fetching = [];

    /// <summary>
    /// Returns a model's metadata. A model that is shared with the network uses the network's catalogue entry; any
    /// other uses the entry in the database. While missing metadata is fetched in the background, <c>IsFinal</c> is
    /// false and <c>Content</c> is an older version or null.
    /// </summary>
    public (ModelContent? Content, bool IsFinal) Resolve(
        Hash256 model, ModelListing listing, CancellationToken stopping)
    {
        var stored = store.Entries.Get(model);
        if ((listing.IsSeeded ? listing.Entry : stored ?? listing.Entry) is not { } wanted)
        {
            LogUnknown(model);
            return (null, true);
        }
        if (!wanted.Active) wanted = wanted with { Active = true };
        wanted = wanted.KeepCommitsOf(stored);
        var (content, problem) = Read(wanted);
        if (content is not null) return (content, true);
        LogUnusable(wanted.Model, problem);
        if (listing.IsSeeded && _fetching.TryAdd(model, true))
            queue.Watch(FetchAsync(wanted, stopping), needsPeers: true);
        if (stored is null) return (null, false);
        // The info-hash fixes every piece, so the old .torrent serves until the new one arrives.
        var provisional = wanted with
        {
            ManifestHash = stored.ManifestHash,
            MetainfoHash = stored.MetainfoHash,
            MetainfoBytes = stored.MetainfoBytes,
        };
        return (Read(provisional).Content ?? Read(stored).Content, false);
    }

    private (ModelContent? Content, string Problem) Read(CatalogueEntry entry) =>
        table.GetContent(entry.ModelId) is { } loaded && loaded.Entry.MetainfoHash == entry.MetainfoHash
        && CatalogueEntryValidator.Validate(entry, loaded.Metainfo, loaded.Manifest) is null
            ? (LocalCatalogueEntryStore.AreEqual(loaded.Entry, entry) ? loaded : loaded with { Entry = entry }, "")
            : store.Entries.Get(entry.ModelId)?.MetainfoHash is not { } known || known == entry.MetainfoHash
                ? ModelContentProvider.ReadKnown(store.Content, entry)
                // A replacement is checked in full before the model gives up a .torrent that works.
                : ModelContentProvider.Read(store.Content, entry);

    private async Task FetchAsync(CatalogueEntry entry, CancellationToken stopping)
    {
        try
        {
            await contents.GetAsync(entry, stopping);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            if (!stopping.IsCancellationRequested) LogUnusable(entry.Model, e.Message);
        }
        _fetching.TryRemove(entry.ModelId, out _);
    }

    [LoggerMessage(2030, LogLevel.Warning, "No catalogue entry is known for the model {Model}; its files are kept")]
    private partial void LogUnknown(Hash256 model);

    [LoggerMessage(2033, LogLevel.Warning, "The catalogue entry of {Model} cannot be used yet: {Problem}")]
    private partial void LogUnusable(string model, string problem);
}
