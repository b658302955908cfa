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
/// Orders the nodes that intend to delete their replica of the same model slice, identically on every node.
/// <paramref name="IssuedMs"/> is the author's wall clock at the announcement, in Unix milliseconds.
/// </summary>
public readonly record struct ReplicaDeletionTicket(long IssuedMs, NodeId Node) : IComparable<ReplicaDeletionTicket>
{
    /// <inheritdoc/>
    public int CompareTo(ReplicaDeletionTicket other) =>
        IssuedMs != other.IssuedMs ? IssuedMs.CompareTo(other.IssuedMs) : Node.CompareTo(other.Node);
}
