using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Another node's announcement that it intends to delete its replica of a model slice.</summary>
public sealed record SliceReleaseIntent(int Slice, ReplicaReleaseTicket Ticket);

/// <summary>
/// Orders the nodes that intend to delete their replica of the same slice, identically on every node.
/// <paramref name="IssuedMs"/> is the author's wall clock at the announcement, in Unix milliseconds.
/// </summary>
public readonly record struct ReplicaReleaseTicket(long IssuedMs, NodeId Node) : IComparable<ReplicaReleaseTicket>
{
    /// <inheritdoc/>
    public int CompareTo(ReplicaReleaseTicket other) =>
        IssuedMs != other.IssuedMs ? IssuedMs.CompareTo(other.IssuedMs) : Node.CompareTo(other.Node);
}
