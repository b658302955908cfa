using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>Decides for whom and which models this node relays, and how urgently.</summary>
internal sealed class RelayedModelPolicy(SwarmHandle swarm, DeclinedHashMatcher hashes, NodeStore store)
{
    /// <summary>Whether a member may not open circuits. Others may still reach it, to fetch a last copy.</summary>
    public bool IsBlocked(NodeId caller) => swarm.Current?.Roster.IsBlocked(caller) == true;

    /// <summary>Returns the priority of a model's data, or of gossip; null if the owner declines the model.</summary>
    public async Task<TrafficPriority?> GetPriorityAsync(Hash256? model, CancellationToken cancellation)
    {
        // Metadata, audits and proofs of possession are small and have deadlines.
        if (model is not { } id) return TrafficPriority.High;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var entry = snapshot?.View?.Find(id)?.Entry;
        // Fetching the manifests of proposals too would let any member fill the state folder.
        if (entry is not null) await hashes.FetchManifestsAsync([entry], cancellation);
        else entry = (await swarm.GetSourceSnapshotAsync(id, cancellation))?.View?.Find(id)?.Entry;
        // No rule can be checked against an unknown model, so any rule against relaying declines it.
        var isDeclined = entry is null ? store.Declines.Load().Any(stored => !stored.Rule.AllowsRelay)
            : snapshot?.Declines.ForbidsRelay(entry) == true || hashes.MayMatch(entry);
        if (isDeclined) return null;
        // A model goes first if one of its slices has fewer than two online replicas on other nodes.
        return ModelSourceFinder.GetScarceSlices(snapshot, id).IsEmpty ? TrafficPriority.Low : TrafficPriority.Medium;
    }
}
