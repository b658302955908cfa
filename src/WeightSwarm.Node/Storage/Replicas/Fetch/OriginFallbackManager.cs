using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Fetches a model from its download origin (the URL where it was published) while too few nodes have it. Pieces are
/// verified as from any peer, and the origin never counts as a replica.
/// </summary>
internal sealed class OriginFallbackManager(
    SwarmCoreWorkQueue inbox, DownloadOriginTracker origins, WebSeedProxyServer shim, TorrentEngineHost host,
    SliceFetcher fetcher)
{
    private ImmutableSortedSet<Hash256> _usable = [];

    /// <summary>Forgets which download origins were reported to the core, once it is replaced.</summary>
    public void Reset() => _usable = [];

    /// <summary>
    /// Tells the planner which models can be fetched from their download origin, so that it does not wait for a peer
    /// that holds them.
    /// </summary>
    public async Task PublishUsableAsync(CancellationToken stopping)
    {
        var (entries, timings) = await inbox.QueryAsync(core => (
            core?.View?.Models.Select(m => m.Entry).Where(e => e.Active && e.Origin.Length > 0).ToList() ?? [],
            core?.Charter?.Policy.Timings ?? Timings.Real), stopping);
        origins.Timings = timings;
        var usable = entries.Where(origins.IsUsable).Select(e => e.ModelId).ToImmutableSortedSet();
        if (usable.SetEquals(_usable)) return;
        _usable = usable;
        inbox.Post(new CoreInput.OriginsUsable(usable));
    }

    /// <summary>Adds or removes the download origin as a source for a model that is being fetched.</summary>
    public async Task UpdateAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.Entry.Origin.Length == 0 || replica.InPlace) return;
        replica.Origin ??= new DownloadOriginWebSeed(origins, shim, host.Engine);
        var (underReplicated, sourceless) = await inbox.QueryAsync(core => (
            ModelSourcePeerFinder.GetScarceSlices(core, replica.Entry.ModelId),
            ModelSourcePeerFinder.GetSlicesWithoutSource(core, replica.Entry.ModelId)), stopping);
        var wanted = !replica.Stopped && replica.Wanted.Any(underReplicated.Contains);
        await replica.Origin.UpdateAsync(replica.Key, replica.Content, wanted, stopping);
        if (origins.IsUsable(replica.Entry)) return;
        // No source is left, so free the space for slices that can be fetched.
        foreach (var slice in replica.Wanted.Where(s => sourceless.Contains(s) && !replica.Repairing.Contains(s)))
            await fetcher.CancelFetchAsync(replica, slice, stopping);
    }
}
