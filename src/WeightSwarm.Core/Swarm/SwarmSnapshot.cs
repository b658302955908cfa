using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// The immutable parts of a <see cref="SwarmCore"/> at one moment. Work that grows with the catalogue runs on a
/// snapshot and on another thread, because a node whose core responds late considers itself overloaded.
/// </summary>
/// <param name="View">The network; null until the network rules have been received.</param>
/// <param name="Held">The slices that this node stores, by model id.</param>
/// <param name="Pinned">The models of which the owner wants a whole copy on this node.</param>
/// <param name="Plan">The planner's latest decisions.</param>
public sealed record SwarmSnapshot(
    SwarmView? View, ImmutableSortedDictionary<Hash256, SliceSet> Held, ImmutableSortedSet<Hash256> Pinned, Plan Plan);
