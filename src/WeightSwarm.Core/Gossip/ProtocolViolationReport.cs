using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// A protocol violation with a human-readable description. The code that detects one returns it, and only
/// <see cref="GossipCoordinator"/> decides what happens to the stream.
/// </summary>
internal readonly record struct ProtocolViolationReport(ProtocolViolation Violation, string Detail)
{
    /// <summary>Returns a violation if a list is too long, otherwise null. Call before reading the list.</summary>
    public static ProtocolViolationReport? CheckLength(string what, int length, int max) => length <= max ? null
        : new ProtocolViolationReport(
            ProtocolViolation.Oversized, $"a {what} has {length} items, over the limit of {max}");
}
