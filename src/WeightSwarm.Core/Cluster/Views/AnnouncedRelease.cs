using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>A node's announcement that it intends to delete its replica of a slice.</summary>
public sealed record AnnouncedRelease(int Slice, ReleaseTicket Ticket)
{
    /// <summary>The model that will use the freed space; null if the deletion has another reason.</summary>
    public Hash256? Beneficiary { get; init; }
}

/// <summary>
/// A node's place in the queue of nodes that want to delete their replicas of one slice. All nodes agree on the order:
/// first by <paramref name="IssuedMs"/>, the Unix time of the announcement by the node's own clock, then by node id.
/// </summary>
public readonly record struct ReleaseTicket(long IssuedMs, NodeId Node) : IComparable<ReleaseTicket>
{
    /// <inheritdoc/>
    public int CompareTo(ReleaseTicket other) =>
        IssuedMs != other.IssuedMs ? IssuedMs.CompareTo(other.IssuedMs) : Node.CompareTo(other.Node);
}
