using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// An immutable snapshot of a <see cref="SwarmCore"/>. It lets work proportional to the catalogue's size run on another
/// thread, because a node whose event loop runs late considers itself overloaded.
/// </summary>
/// <param name="View">The network; null until the network rules have been received.</param>
/// <param name="Held">The slices that this node stores, by model id.</param>
/// <param name="Pinned">The models of which the owner wants a whole copy on this node.</param>
/// <param name="Plan">The planner's latest decisions.</param>
public sealed record SwarmSnapshot(
    SwarmView? View, ImmutableSortedDictionary<Hash256, SliceSet> Held, ImmutableSortedSet<Hash256> Pinned,
    ReplicationPlan Plan);
