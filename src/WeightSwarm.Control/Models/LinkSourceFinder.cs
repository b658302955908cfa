using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Models;

/// <summary>Finds the sources for the links that a member asks for, which may name the holders.</summary>
public sealed class LinkSourceFinder(DaemonOptions options, SwarmHandle swarm, OriginRegistry origins, NodeStore store)
{
    /// <summary>Returns a model's holders and origin, and the sources of the site that is kept current.</summary>
    internal async Task<LinkSources> FindAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var kept = store.Values.KeptSite.Get();
        var site = kept?.Network == $"{swarm.Network}" && snapshot?.View?.Find(entry.ModelId) is not null
            ? kept.Request : new();
        // A loopback-only node joins no DHT, and a private network keeps its models off it.
        return new LinkSources(
            site.Seeders, GatewayUrl.ParseAll(site.Gateways), IsInDht: !options.IsLoopbackOnly && !swarm.IsPrivate)
        {
            Holders = ModelSourceFinder.GetHolderAddresses(snapshot, entry.ModelId),
            Origin = origins.IsUsable(entry) && OriginUrl.Parse(entry.Origin, out _) is { } origin
                && origins.GetRejectionReason(origin) is null ? origin : null,
        };
    }
}
