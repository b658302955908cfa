using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Gets the files of attached commits from this node's store or from other nodes. Thread-safe.</summary>
public sealed class AttachmentFetcher(
    PeerMetadataFetcher fetcher, ContentAddressedStore store, DeclinedHashMatcher declined, SwarmHandle swarm,
    IHostApplicationLifetime lifetime, Clock clock)
{
    // Long enough for a fast line to show that one of a commit's files is lost.
    private static readonly TimeSpan _outcomeWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(Hash256 Model, Hash256 Manifest), Lazy<Task<Outcome>>> _running = new();

    private enum Outcome
    {
        Complete,
        Paused,
        Unavailable,
    }

    /// <summary>
    /// Fetches what this node lacks of a commit, apart from its torrent, and returns whether it has all of that now.
    /// The fetch outlives a caller that gives up, so that a client with a short timeout succeeds when it retries.
    /// </summary>
    /// <param name="commit">Any commit; one that is not attached needs nothing.</param>
    /// <param name="dials">Whether to connect to holders, instead of asking only the connected nodes.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> FetchAsync(ModelCommit commit, bool dials, CancellationToken cancellation) =>
        await FetchSharedAsync(commit, dials, cancellation) == Outcome.Complete;

    /// <summary>
    /// Fetches a commit in the same way, and returns whether a name should still lead to it: it is complete, its files
    /// are arriving, or only a pause keeps them away.
    /// </summary>
    public async Task<bool> IsObtainableAsync(ModelCommit commit, bool dials, CancellationToken cancellation)
    {
        var fetch = FetchSharedAsync(commit, dials, cancellation);
        while (!await fetch.EndsWithinAsync(_outcomeWait, clock.Time, cancellation))
        {
            if (ListMissingFiles(commit).Any(file => fetcher.GetReceivedBytes(file.Hash) > 0)) return true;
        }
        return await fetch != Outcome.Unavailable;
    }

    /// <summary>Fetches a commit for the owner's own command, which runs even while this node is paused.</summary>
    /// <exception cref="TransferPausedException">Only a paused node has one of the files.</exception>
    public async Task<bool> FetchForOwnerAsync(ModelCommit commit, bool dials, CancellationToken cancellation)
    {
        if (commit.Attachment is not { } attached || store.Attachments.IsComplete(commit.Entry, attached)) return true;
        var holders = dials ? await swarm.GetHoldersAsync(commit.ModelId, cancellation) : [];
        try
        {
            return await FetchFilesAsync(
                commit.Entry, attached, holders, long.MaxValue, FetchLimits.Rate, cancellation);
        }
        catch (TransferPausedException e)
        {
            throw new TransferPausedException(
                $"{e.Message}, and no other has the files of {commit.ShortName}; try again when it has resumed, " +
                $"or use {commit.Entry.ShortName}, which has the same weights");
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoSpace)
        {
            // The weights can still be read, through an earlier commit.
            return false;
        }
    }

    /// <summary>Reads an attached manifest, proof or file for the owner's restore; null if no node sends it.</summary>
    /// <exception cref="CommandException">The state folder's disk is nearly full.</exception>
    public async Task<byte[]?> ReadAsync(Hash256 model, AttachedContent content, CancellationToken cancellation) =>
        await TryGetAsync(content, await swarm.GetHoldersAsync(model, cancellation), FetchLimits.Rate, cancellation);

    /// <summary>Whether the owner declines a commit's safety labels, though not its model.</summary>
    internal bool IsDeclined(ModelCommit commit) => swarm.Current?.Declines.DeclinesOnlyCommit(commit) == true;

    /// <summary>Whether this node has an attached file.</summary>
    public bool IsStored(ManifestFile file) => store.GetSize(file.Sha256) is not null;

    /// <summary>Verifies and opens an attached file; null if this node has no intact copy.</summary>
    public FileStream? OpenStored(ManifestFile file) => store.Open(file.Sha256);

    /// <summary>Counts the bytes that a commit's fetch still has to receive before one of its files is whole.</summary>
    public long CountPendingBytes(ModelCommit commit, ManifestFile file) => ListMissingFiles(commit)
        .Where(one => one.MaxBytes <= file.Bytes).Sum(one => one.MaxBytes - fetcher.GetReceivedBytes(one.Hash));

    /// <summary>Fetches up to <paramref name="maxBytes"/> of a commit, and returns whether it is complete.</summary>
    internal async Task<bool> FetchAsync(
        CatalogueEntry entry, CommitAttachment commit, IReadOnlyList<NodeId> holders, long maxBytes,
        CancellationToken cancellation)
    {
        try
        {
            return await FetchFilesAsync(entry, commit, holders, maxBytes, FetchLimits.RateAndPause, cancellation);
        }
        catch (TransferPausedException)
        {
            return false;
        }
    }

    private IEnumerable<AttachedContent> ListMissingFiles(ModelCommit commit)
    {
        if (commit.Attachment is not { } attached) return [];
        var files = store.Attachments.FindFiles(commit.Entry, attached) ?? [];
        return files.Where(file => store.GetSize(file.Hash) is null);
    }

    private async Task<Outcome> FetchSharedAsync(ModelCommit commit, bool dials, CancellationToken cancellation)
    {
        if (commit.Attachment is not { } attached || store.Attachments.IsComplete(commit.Entry, attached))
            return Outcome.Complete;
        if (IsDeclined(commit)) return Outcome.Unavailable;
        var key = (commit.ModelId, attached.ManifestHash);
        var holders = dials ? await swarm.GetHoldersAsync(commit.ModelId, cancellation) : [];
        return await _running.GetOrAdd(key, _ => new(RunAsync)).Value.WaitAsync(cancellation);

        async Task<Outcome> RunAsync()
        {
            try
            {
                var isComplete = await FetchFilesAsync(
                    commit.Entry, attached, holders, long.MaxValue, FetchLimits.RateAndPause,
                    lifetime.ApplicationStopping);
                return isComplete ? Outcome.Complete : Outcome.Unavailable;
            }
            catch (TransferPausedException)
            {
                return Outcome.Paused;
            }
            catch (CommandException e) when (e.Code == ErrorCode.NoSpace)
            {
                return Outcome.Unavailable;
            }
            finally
            {
                _running.TryRemove(key, out _);
            }
        }
    }

    private async Task<bool> FetchFilesAsync(
        CatalogueEntry entry, CommitAttachment commit, IReadOnlyList<NodeId> holders, long maxBytes,
        FetchLimits limits, CancellationToken cancellation)
    {
        var torrentFiles = new AttachedContent(entry.ManifestHash, Manifest.MaxBytes);
        foreach (var (hash, limit) in store.Attachments.List(entry, commit).Prepend(torrentFiles))
        {
            if (store.GetSize(hash) is not null) continue;
            // Checked for each file, because a rule for its hash matches only once the manifest has arrived.
            if (maxBytes <= 0 || declined.Match(entry).Any()) return false;
            var content = new AttachedContent(hash, Math.Min(limit, maxBytes));
            var bytes = hash == commit.ProofHash ? await TryGetAsync(content, holders, limits, cancellation)
                : await GetAsync(content, holders, limits, cancellation);
            if (bytes is null && hash != commit.ProofHash) return false;
            maxBytes -= bytes?.Length ?? 0;
        }
        return store.Attachments.IsComplete(entry, commit);
    }

    private async Task<byte[]?> TryGetAsync(
        AttachedContent content, IReadOnlyList<NodeId> holders, FetchLimits limits, CancellationToken cancellation)
    {
        try
        {
            return await GetAsync(content, holders, limits, cancellation);
        }
        catch (TransferPausedException)
        {
            return null;
        }
    }

    private Task<byte[]?> GetAsync(
        AttachedContent content, IReadOnlyList<NodeId> holders, FetchLimits limits, CancellationToken cancellation)
    {
        if (store.GetSize(content.Hash) is not null)
            return fetcher.GetAsync(content.Hash, content.MaxBytes, holders, cancellation, limits: limits);
        store.RequireSpaceForAttached(0);
        return fetcher.GetAsync(content.Hash, content.MaxBytes, holders, cancellation, bytes =>
        {
            store.RequireSpaceForAttached(bytes.Length);
            return true;
        }, limits);
    }
}
