using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>The reason for an audit. If two apply, the one declared later takes precedence.</summary>
internal enum AuditCause
{
    /// <summary>It is this node's turn to audit the replica under the regular schedule.</summary>
    Turn,
    /// <summary>The node that stores the replica has restarted.</summary>
    Restart,
    /// <summary>The replica is newly advertised.</summary>
    FirstHolding,
    /// <summary>In an earlier challenge, the node said that it did not have the model slice.</summary>
    Denial,
    /// <summary>This replica, or another on the same node, failed an audit.</summary>
    Failure,
}

/// <summary>
/// A pending audit of one replica, due at a monotonic time. <c>Leaves</c> is the number of Merkle leaves per challenge,
/// <c>Challenges</c> counts those still to pass, and <c>Tries</c> counts attempts without a clear answer.
/// </summary>
internal sealed record ScheduledAudit(
    ReplicaKey Copy, AuditCause Cause, long DueMs, int Leaves, int Challenges = 1, int Tries = 0);

/// <summary>This node's pending audits, one per replica, ordered by due time.</summary>
internal sealed class AuditQueue
{
    private readonly SortedDictionary<ReplicaKey, ScheduledAudit> _byCopy = [];
    private readonly SortedSet<(long DueMs, ReplicaKey Copy)> _queue = [];

    /// <summary>Earliest due time (monotonic), or <see cref="long.MaxValue"/> if the queue is empty.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    public ScheduledAudit? Find(ReplicaKey copy) => _byCopy.GetValueOrDefault(copy);

    public ScheduledAudit Dequeue()
    {
        var copy = _queue.Min.Copy;
        var audit = _byCopy[copy];
        Remove(copy);
        return audit;
    }

    /// <summary>Queues an audit, unless the replica has one whose reason has equal or higher priority.</summary>
    public void Add(ScheduledAudit audit)
    {
        if (_byCopy.TryGetValue(audit.Copy, out var other))
        {
            if (other.Cause >= audit.Cause) return;
            Remove(audit.Copy);
        }
        _byCopy.Add(audit.Copy, audit);
        _queue.Add((audit.DueMs, audit.Copy));
        NextDueMs = Math.Min(NextDueMs, audit.DueMs);
    }

    private void Remove(ReplicaKey copy)
    {
        if (!_byCopy.Remove(copy, out var audit)) return;
        _queue.Remove((audit.DueMs, copy));
        NextDueMs = _queue.Count == 0 ? long.MaxValue : _queue.Min.DueMs;
    }
}
