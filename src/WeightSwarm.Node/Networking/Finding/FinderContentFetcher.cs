using Grpc.Core;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>
/// Gets from members the metadata and attached files that strangers ask a gateway for. A fetch outlives its call, so
/// that a client which asks again gets a file however slow the holder is. Thread-safe.
/// </summary>
public sealed class FinderContentFetcher(
    PeerMetadataFetcher fetcher, ContentAddressedStore store, DeclinedHashMatcher declined, SwarmHandle swarm,
    IHostApplicationLifetime lifetime, Clock clock)
{
    // A fetch holds its content in memory. Files count separately, so that slow ones cannot delay a search.
    private const int MaxFetchesPerKind = 4, MaxAttempts = 2;

    // Fetched files stay. The gateway's buffer needs two thirds of this free space, and the donated folders a third.
    private const long MinFreePercent = 6, AmpleFreeBytes = 15L << 30;

    // A client waits 8 s for a reply.
    private static readonly TimeSpan _callTime = TimeSpan.FromSeconds(4), _retryDelay = TimeSpan.FromSeconds(1);

    private readonly List<(Hash256 Hash, FetchLimits Limits, Task Task)> _fetches = [];

    /// <summary>Stores a content if it belongs to one of the entries and a member sends it.</summary>
    /// <exception cref="RpcException">It has not arrived yet, and the client should ask again.</exception>
    internal async Task FetchAsync(List<CatalogueEntry> entries, Hash256 hash, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_callTime, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            foreach (var entry in entries)
                if (FindMetadata(entry, hash) is { } content)
                {
                    await Join(entry, content, FetchLimits.None).WaitAsync(either.Token);
                    return;
                }
            foreach (var entry in entries)
                foreach (var commit in entry.Attachments)
                    await FetchFileAsync(entry, commit, hash, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw CreatePendingError();
        }
    }

    /// <summary>Returns an entry's torrent, manifest or proof with a hash, and its size limit; null if none.</summary>
    internal static AttachedContent? FindMetadata(CatalogueEntry entry, Hash256 hash)
    {
        if (entry.MetainfoHash == hash) return new AttachedContent(hash, entry.MetainfoBytes);
        foreach (var commit in entry.ListCommits())
        {
            if (commit.ManifestHash == hash) return new AttachedContent(hash, Manifest.MaxBytes);
            if (commit.ProofHash == hash) return new AttachedContent(hash, GitCommitProof.MaxBytes);
        }
        return null;
    }

    private static RpcException CreatePendingError() =>
        new(new Status(StatusCode.Aborted, "the content is being fetched; try again"));

    private async Task FetchFileAsync(
        CatalogueEntry entry, CommitAttachment commit, Hash256 hash, CancellationToken cancellation)
    {
        // The attached files are the difference between the two manifests.
        await Join(entry, new(entry.ManifestHash, Manifest.MaxBytes), FetchLimits.None).WaitAsync(cancellation);
        await Join(entry, new(commit.ManifestHash, Manifest.MaxBytes), FetchLimits.None).WaitAsync(cancellation);
        if (declined.MayMatch(entry) || swarm.Current?.Declines.DeclinesOnlyCommit(new(entry, commit)) == true) return;
        foreach (var file in store.Attachments.FindFiles(entry, commit) ?? [])
            if (file.Hash == hash)
                await Join(entry, file, FetchLimits.RateAndPause).WaitAsync(cancellation);
    }

    private Task Join(CatalogueEntry entry, AttachedContent content, FetchLimits limits)
    {
        if (store.GetSize(content.Hash) is not null) return Task.CompletedTask;
        lock (_fetches)
        {
            _fetches.RemoveAll(fetch => fetch.Task.IsCompleted);
            var index = _fetches.FindIndex(fetch => fetch.Hash == content.Hash);
            if (index >= 0) return _fetches[index].Task;
            if (_fetches.Count(fetch => fetch.Limits == limits) >= MaxFetchesPerKind) throw CreatePendingError();
            var task = Task.Run(() => RunAsync(entry.ModelId, content, limits, lifetime.ApplicationStopping));
            _fetches.Add((content.Hash, limits, task));
            return task;
        }
    }

    private bool HasSpaceFor(AttachedContent file)
    {
        var (total, free) = Posix.GetSpace(store.Folder);
        return free - file.MaxBytes >= Math.Min(AmpleFreeBytes, total / 100 * MinFreePercent);
    }

    private async Task RunAsync(Hash256 model, AttachedContent content, FetchLimits limits, CancellationToken stopping)
    {
        try
        {
            if (limits != FetchLimits.None && !HasSpaceFor(content)) return;
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                // A holder may come online meanwhile. This also limits how often members are asked in vain.
                if (attempt > 0) await Task.Delay(_retryDelay, clock.Time, stopping);
                var holders = await swarm.GetHoldersAsync(model, stopping);
                var bytes = await fetcher.GetAsync(content.Hash, content.MaxBytes, holders, stopping, limits: limits);
                if (bytes is not null) return;
            }
        }
        catch (Exception e) when (e is CommandException || Disk.IsError(e))
        {
            // After a pause or with a full disk, the stranger learns only that the content is not here.
        }
    }
}
