using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Makes a model's download origin (the URL where it was published) one more source of its fetches. Pieces are verified
/// as from any peer, and the origin never counts as a replica.
/// </summary>
internal sealed class OriginFallbackManager(
    SwarmHandle swarm, OriginRegistry origins, WebSeedProxyServer proxy, TorrentEngineHost host)
{
    private ImmutableSortedSet<Hash256> _usable = [];
    // The catalogue that _usable was derived from; default if it must be derived again.
    private ImmutableArray<ModelView> _models;

    /// <summary>Forgets which origins were reported as usable. Call after replacing <c>SwarmCore</c>.</summary>
    public void Reset() => (_usable, _models) = ([], default);

    /// <summary>
    /// Tells the planner which models can be fetched from their original URL even if no peer has them.
    /// </summary>
    public async Task PublishUsableAsync(CancellationToken stopping)
    {
        var models = (await swarm.GetViewAsync(stopping))?.Models ?? [];
        // Without a backoff, only a change in the catalogue can change the result.
        var hasBackoff = origins.HasBackoff;
        var isSame = !hasBackoff && HaveSameEntries(models, _models);
        _models = hasBackoff ? default : models;
        if (isSame) return;
        var usable = models.Select(model => model.Entry).Where(entry => entry.Active && origins.IsUsable(entry))
            .Select(entry => entry.ModelId).ToImmutableSortedSet();
        if (usable.SetEquals(_usable)) return;
        _usable = usable;
        swarm.Post(new CoreInput.UsableOriginsChanged(usable));
    }

    /// <summary>Adds or removes a model's download origin as a source while the model is being fetched.</summary>
    public async Task UpdateAsync(LocalReplica replica, long nowMs, CancellationToken stopping)
    {
        if (replica.Entry.Origin.Length == 0 || replica.InPlace) return;
        replica.Origin ??= new WebSeedAttacher(origins, proxy, host.Engine);
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        var supply = ModelSourceFinder.GetSupply(snapshot, replica.Entry.ModelId, replica.Wanted);
        // Any call would make the engine load an idle torrent.
        var status = supply.IsWanted ? await host.Engine.GetStatusAsync(replica.Key, stopping) : null;
        var wanted = !replica.Stopped
            && replica.OriginRule.ShouldAsk(supply, status?.TotalDownloadedBytes ?? 0, nowMs, swarm.Timings);
        await replica.Origin.UpdateAsync(replica.Key, wanted ? origins.ListUsable(replica.Content) : [], stopping);
        if (origins.IsUsable(replica.Entry)) return;
        // No source is left, so free the space for slices that can be fetched.
        var sourceless = ModelSourceFinder.GetSlicesWithoutSource(snapshot, replica.Entry.ModelId);
        foreach (var slice in replica.Wanted.Where(sourceless.Contains)) replica.CancelFetch(slice);
    }

    private static bool HaveSameEntries(ImmutableArray<ModelView> now, ImmutableArray<ModelView> before)
    {
        if (now == before) return true;
        if (before.IsDefault || now.Length != before.Length) return false;
        return now.Zip(before).All(pair => ReferenceEquals(pair.First.Entry, pair.Second.Entry));
    }
}
