using System.Collections.Concurrent;
using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Models that have a file.</summary>
/// <param name="Models">With the files that were looked for.</param>
/// <param name="Unread">Models whose list of files no node gave in time.</param>
internal sealed record FoundFiles(ImmutableArray<(Entry Entry, ImmutableArray<ManifestFile> Files)> Models, int Unread);

/// <summary>
/// Finds files in the catalogue's lists of files. A node keeps the lists of what it holds; the others it asks of nodes
/// that have them, and keeps them from then on.
/// </summary>
internal sealed class FileFinder(SwarmInbox inbox, ContentFetcher fetcher, ContentStore store, Clock clock)
{
    private const int MaxAskedAtOnce = 4;
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(15);

    /// <summary>Looks into the lists that are here; into the others only where these do not have it.</summary>
    public async Task<FoundFiles> FindAsync(
        IReadOnlyCollection<Entry> entries, Func<ManifestFile, bool> isWanted, CancellationToken cancellation)
    {
        var lists = entries.ToLookup(entry => store.Read(entry.ManifestHash).Bytes is not null);
        var here = lists[true].Select(entry => (entry, Wanted(store.Read(entry.ManifestHash).Bytes!, isWanted)))
            .Where(found => !found.Item2.IsEmpty).ToImmutableArray();
        if (!here.IsEmpty || !lists[false].Any()) return new FoundFiles(here, 0);
        return await AskAsync([.. lists[false]], isWanted, cancellation);
    }

    /// <summary>Looks into all lists, those here first and the others in their order, for a quarter of a minute at
    /// most.</summary>
    public Task<FoundFiles> FindAllAsync(
        IReadOnlyCollection<Entry> entries, Func<ManifestFile, bool> isWanted, CancellationToken cancellation) =>
        AskAsync([.. entries.OrderBy(entry => store.SizeOf(entry.ManifestHash) is null)], isWanted, cancellation);

    private async Task<FoundFiles> AskAsync(
        IReadOnlyCollection<Entry> entries, Func<ManifestFile, bool> isWanted, CancellationToken cancellation)
    {
        var found = new ConcurrentBag<(Entry, ImmutableArray<ManifestFile>)>();
        var read = 0;
        using var late = new CancellationTokenSource(_patience, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxAskedAtOnce,
            CancellationToken = either.Token,
        };
        try
        {
            await Parallel.ForEachAsync(entries, options, async (entry, token) =>
            {
                var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), token);
                var list = await fetcher.GetAsync(entry.ManifestHash, Manifest.MaxBytes, holders, token);
                if (list is null) return;
                Interlocked.Increment(ref read);
                if (Wanted(list, isWanted) is { IsEmpty: false } files) found.Add((entry, files));
            });
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // What was found in time is an answer, and it says how much is left.
        }
        return new FoundFiles([.. found], entries.Count - read);
    }

    private static ImmutableArray<ManifestFile> Wanted(byte[] list, Func<ManifestFile, bool> isWanted) =>
        Manifest.Parse(list).Manifest is { } manifest ? [.. manifest.Files.Where(isWanted)] : [];
}
