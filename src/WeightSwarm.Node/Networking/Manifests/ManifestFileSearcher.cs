using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>The matching models and files, and the number of manifests that no node supplied in time.</summary>
public sealed record ManifestSearchResult(
    ImmutableArray<(ModelCommit Commit, ImmutableArray<ManifestFile> Files)> Models, int Unread);

/// <summary>
/// Searches the catalogue's manifests for files. A node has the manifests of the models that it stores. It fetches the
/// others from peers and keeps them.
/// </summary>
public sealed class ManifestFileSearcher(
    SwarmHandle swarm, PeerMetadataFetcher fetcher, ContentAddressedStore store, Clock clock)
{
    private const int MaxConcurrentFetches = 4;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(15);

    private readonly ManifestFileIndex _index = new(store);

    /// <summary>
    /// Searches the locally stored manifests, and fetches the missing ones only if none matches. Pass the whole
    /// catalogue, because manifests outside it are dropped from the search index.
    /// </summary>
    public async Task<ManifestSearchResult> FindAsync(
        IReadOnlyCollection<CatalogueEntry> catalogue, ManifestFileQuery query, CancellationToken cancellation)
    {
        var (matches, absent) = _index.Find(catalogue, query, cancellation);
        return matches.Count > 0 || absent.Count == 0
            ? new ManifestSearchResult([.. matches], 0)
            : await FetchAndSearchAsync(absent, query.Matches, cancellation);
    }

    /// <summary>
    /// Searches the given models' manifests for files, for at most 15 seconds. Starts with the locally stored
    /// manifests, then fetches the rest in the given order.
    /// </summary>
    public Task<ManifestSearchResult> FindAllAsync(
        IReadOnlyCollection<CatalogueEntry> entries, Func<ManifestFile, bool> isWanted,
        CancellationToken cancellation) =>
        FetchAndSearchAsync(
            [.. entries.OrderBy(entry => store.GetSize(entry.ManifestHash) is null)], isWanted, cancellation);

    private async Task<ManifestSearchResult> FetchAndSearchAsync(
        List<CatalogueEntry> entries, Func<ManifestFile, bool> isWanted, CancellationToken cancellation)
    {
        var found = new ConcurrentBag<(ModelCommit, ImmutableArray<ManifestFile>)>();
        var read = 0;
        using var deadline = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxConcurrentFetches,
            CancellationToken = linked.Token,
        };
        try
        {
            await Parallel.ForEachAsync(entries, options, async (entry, token) =>
            {
                var holders = await swarm.GetHoldersAsync(entry.ModelId, token);
                var bytes = await fetcher.GetAsync(entry.ManifestHash, Manifest.MaxBytes, holders, token);
                if (bytes is null) return;
                Interlocked.Increment(ref read);
                var files = (Manifest.Parse(bytes).Manifest?.Files ?? []).RemoveAll(file => !isWanted(file));
                if (!files.IsEmpty) found.Add((entry.FirstCommit, files));
            });
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Return the partial result, which includes the number of unread manifests.
        }
        return new ManifestSearchResult([.. found], entries.Count - read);
    }
}
