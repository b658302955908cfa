using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Another node's statement that it is about to give a slice up.</summary>
/// <param name="Slice">Which slice.</param>
/// <param name="Ticket">Its place in the order of intents.</param>
public sealed record SliceIntent(int Slice, ReleaseTicket Ticket);

/// <summary>The place of an intent in the order of all intents on a slice: the same in every view.</summary>
/// <param name="IssuedMs">The author's wall clock when it announced, Unix milliseconds.</param>
/// <param name="Node">The author.</param>
public readonly record struct ReleaseTicket(long IssuedMs, NodeId Node) : IComparable<ReleaseTicket>
{
    /// <inheritdoc/>
    public int CompareTo(ReleaseTicket other) =>
        IssuedMs != other.IssuedMs ? IssuedMs.CompareTo(other.IssuedMs) : Node.CompareTo(other.Node);
}
