using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Gets the files of attached commits from this node's store or from other nodes. Thread-safe.</summary>
public sealed class AttachmentFetcher(
    PeerMetadataFetcher fetcher, ContentAddressedStore store, DeclinedHashMatcher declined, SwarmHandle swarm,
    IHostApplicationLifetime lifetime)
{
    private readonly ConcurrentDictionary<(Hash256 Model, Hash256 Manifest), Lazy<Task<bool>>> _running = new();

    /// <summary>
    /// Fetches what this node lacks of a commit, apart from its torrent, and returns whether it has all of that now.
    /// The fetch outlives a caller that gives up, so that a client with a short timeout succeeds when it retries.
    /// </summary>
    /// <param name="commit">Any commit; one that is not attached needs nothing.</param>
    /// <param name="dials">Whether to connect to holders, instead of asking only the connected nodes.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> FetchAsync(CatalogueEntry commit, bool dials, CancellationToken cancellation)
    {
        if (commit.Attachment is not { } attached || store.Attachments.IsComplete(commit, attached)) return true;
        var key = (commit.ModelId, attached.ManifestHash);
        var holders = dials ? await swarm.GetHoldersAsync(commit.ModelId, cancellation) : [];
        return await _running.GetOrAdd(key, _ => new(RunAsync)).Value.WaitAsync(cancellation);

        async Task<bool> RunAsync()
        {
            try
            {
                return await FetchAsync(
                    commit.GetStored(), attached, holders, long.MaxValue, lifetime.ApplicationStopping);
            }
            catch (CommandException e) when (e.Code == ErrorCode.NoSpace)
            {
                // The weights can still be read, through an earlier commit.
                return false;
            }
            finally
            {
                _running.TryRemove(key, out _);
            }
        }
    }

    /// <summary>Reads a manifest, proof or file of a model's attachments; null if no reachable node has it.</summary>
    /// <exception cref="CommandException">The state folder's disk is nearly full.</exception>
    public async Task<byte[]?> ReadAsync(Hash256 model, AttachedContent content, CancellationToken cancellation) =>
        await GetAsync(content, await swarm.GetHoldersAsync(model, cancellation), cancellation);

    /// <summary>Opens an attached file that has just been verified; null if no reachable node has it.</summary>
    public async Task<FileStream?> OpenAsync(CatalogueEntry commit, ManifestFile file, CancellationToken cancellation)
    {
        if (store.Open(file.Sha256) is { } stored) return stored;
        await FetchAsync(commit, dials: true, cancellation);
        return store.Open(file.Sha256);
    }

    /// <summary>Fetches up to <paramref name="maxBytes"/> of a commit, and returns whether it is complete.</summary>
    internal async Task<bool> FetchAsync(
        CatalogueEntry entry, CommitAttachment commit, IReadOnlyList<NodeId> holders, long maxBytes,
        CancellationToken cancellation)
    {
        var torrentFiles = new AttachedContent(entry.ManifestHash, Manifest.MaxBytes);
        foreach (var (hash, limit) in store.Attachments.List(entry, commit).Prepend(torrentFiles))
        {
            if (store.GetSize(hash) is not null) continue;
            // Checked for each file, because a rule for its hash matches only once the manifest has arrived.
            if (maxBytes <= 0 || declined.Match(entry).Any()) return false;
            var bytes = await GetAsync(new(hash, Math.Min(limit, maxBytes)), holders, cancellation);
            if (bytes is null && hash != commit.ProofHash) return false;
            maxBytes -= bytes?.Length ?? 0;
        }
        return store.Attachments.IsComplete(entry, commit);
    }

    private Task<byte[]?> GetAsync(
        AttachedContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        if (store.GetSize(content.Hash) is not null)
            return fetcher.GetAsync(content.Hash, content.MaxBytes, holders, cancellation);
        store.RequireSpaceForAttached(0);
        return fetcher.GetAsync(content.Hash, content.MaxBytes, holders, cancellation, bytes =>
        {
            store.RequireSpaceForAttached(bytes.Length);
            return true;
        });
    }
}
