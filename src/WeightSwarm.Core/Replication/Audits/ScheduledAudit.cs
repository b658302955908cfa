using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>The reason for an audit. If two apply, the one declared later takes precedence.</summary>
internal enum AuditCause
{
    /// <summary>A routine audit.</summary>
    Routine,
    /// <summary>The node that stores the replica has restarted.</summary>
    Restart,
    /// <summary>The replica is newly advertised.</summary>
    NewReplica,
    /// <summary>In an earlier challenge, the node said that it did not have the model slice.</summary>
    Denial,
    /// <summary>A follow-up to a failed audit or timed challenge of the same node.</summary>
    Failure,
}

/// <summary>
/// A scheduled check that another node really stores a replica, due at a monotonic time. <c>Leaves</c> is the number of
/// 16 KiB blocks that each challenge asks for. <c>Challenges</c> is the number of challenges that the node must still
/// pass, and <c>Tries</c> counts attempts without a clear answer.
/// </summary>
internal sealed record ScheduledAudit(
    ReplicaKey Copy, AuditCause Cause, long DueMs, int Leaves, int Challenges = 1, int Tries = 0);
