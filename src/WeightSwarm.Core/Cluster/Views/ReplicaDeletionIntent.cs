using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Another node's announcement that it intends to delete its replica of a model slice.</summary>
public sealed record ReplicaDeletionIntent(int Slice, ReplicaDeletionTicket Ticket)
{
    /// <summary>The model that will use the freed space; null if the deletion has another reason.</summary>
    public Hash256? Beneficiary { get; init; }
}

/// <summary>
/// A sort key that puts the nodes that want to delete their replicas of the same model slice in an order that all nodes
/// agree on. <paramref name="IssuedMs"/> is when the node announced the deletion, in Unix milliseconds by its own
/// clock. The node id breaks ties.
/// </summary>
public readonly record struct ReplicaDeletionTicket(long IssuedMs, NodeId Node) : IComparable<ReplicaDeletionTicket>
{
    /// <inheritdoc/>
    public int CompareTo(ReplicaDeletionTicket other) =>
        IssuedMs != other.IssuedMs ? IssuedMs.CompareTo(other.IssuedMs) : Node.CompareTo(other.Node);
}
