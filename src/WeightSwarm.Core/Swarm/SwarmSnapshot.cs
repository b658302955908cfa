using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// An immutable snapshot of the node's protocol state (<see cref="SwarmCore"/>), so that work on the whole catalogue
/// can run on another thread. On the event loop, such work would cause delays that the node interprets as overload.
/// </summary>
/// <param name="View">The network; null until the network rules have been received.</param>
/// <param name="Held">The slices that this node stores, by model id.</param>
/// <param name="Pinned">The models of which the owner wants a whole copy on this node.</param>
/// <param name="Plan">The planner's latest decisions.</param>
public sealed record SwarmSnapshot(
    SwarmView? View, ImmutableSortedDictionary<Hash256, SliceSet> Held, ImmutableSortedSet<Hash256> Pinned,
    ReplicationPlan Plan);
