using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Fetches from a model's origin (where it was published) while too few nodes have it. Pieces are verified as from any
/// peer, and the origin never counts as a replica.
/// </summary>
internal sealed class OriginFeeds(
    SwarmInbox inbox, OriginBook origins, WebSeedShim shim, EngineHost host, SliceFetcher fetcher)
{
    private ImmutableSortedSet<Hash256> _usable = [];

    /// <summary>Forgets what was reported to a core that has been replaced.</summary>
    public void Reset() => _usable = [];

    /// <summary>Reports the usable origins to the planner, so that it does not wait for a holder.</summary>
    public async Task PublishUsableAsync(CancellationToken stopping)
    {
        var (entries, pace) = await inbox.AskAsync(core => (
            core?.View?.Models.Select(m => m.Entry).Where(e => e.Active && e.Origin.Length > 0).ToList() ?? [],
            core?.Charter?.Policy.Pace ?? Pace.Real), stopping);
        origins.Pace = pace;
        var usable = entries.Where(origins.IsUsable).Select(e => e.ModelId).ToImmutableSortedSet();
        if (usable.SetEquals(_usable)) return;
        _usable = usable;
        inbox.Post(new CoreInput.OriginsUsable(usable));
    }

    /// <summary>Attaches or detaches the origin of a model that is being fetched.</summary>
    public async Task UpdateAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (custody.Entry.Origin.Length == 0 || custody.InPlace) return;
        custody.Origin ??= new OriginLink(origins, shim, host.Engine);
        var (thin, sourceless) = await inbox.AskAsync(core => (
            SourcePeers.ThinSlices(core, custody.Entry.ModelId),
            SourcePeers.SlicesWithoutSource(core, custody.Entry.ModelId)), stopping);
        var wanted = !custody.Stopped && custody.Wanted.Any(thin.Contains);
        await custody.Origin.TendAsync(custody.Key, custody.Content, wanted, stopping);
        if (origins.IsUsable(custody.Entry)) return;
        // No source is left, so free the space for slices that can be fetched.
        foreach (var slice in custody.Wanted.Where(s => sourceless.Contains(s) && !custody.Mending.Contains(s)))
            await fetcher.GiveUpAsync(custody, slice, stopping);
    }
}
