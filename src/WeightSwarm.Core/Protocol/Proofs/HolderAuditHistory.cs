using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>The results of another node's audits, from this node's challenges and from reports.</summary>
public sealed record HolderAuditHistory
{
    /// <summary>
    /// When the node last passed an audit, or else when it was first seen to hold something, in Unix milliseconds. It
    /// does not advance while there is an <see cref="Unanswered"/> audit.
    /// </summary>
    public required long ProvedMs { get; init; }

    /// <summary>Whether the node has ever passed one of this node's own audits.</summary>
    public bool HasAnswered { get; init; }

    /// <summary>The models of which the node has passed an audit.</summary>
    public ImmutableSortedSet<Hash256> Models { get; init; } = [];

    /// <summary>The first audit that the node has left unproved; null once it has proved that replica.</summary>
    public UnansweredAudit? Unanswered { get; init; }
}

/// <summary>A replica that its node was asked to prove, and has not.</summary>
/// <param name="Copy">The replica.</param>
/// <param name="SinceMs">When the first challenge ended, in Unix milliseconds.</param>
/// <param name="IsConfirmed">Whether challenges have gone unanswered for so long that the node counts as away.</param>
public sealed record UnansweredAudit(ReplicaKey Copy, long SinceMs, bool IsConfirmed);
