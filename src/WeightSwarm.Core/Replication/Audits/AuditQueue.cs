using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>The reason for an audit. If two apply, the one declared later takes precedence.</summary>
internal enum AuditCause
{
    /// <summary>The replica is due for the audit that it gets once per audit period.</summary>
    Routine,
    /// <summary>The node that stores the replica has restarted.</summary>
    Restart,
    /// <summary>The replica is newly advertised.</summary>
    NewReplica,
    /// <summary>In an earlier challenge, the node said that it did not have the model slice.</summary>
    Denial,
    /// <summary>A follow-up to a failed audit of the same node.</summary>
    Failure,

    /// <summary>The <see cref="HolderAuditor"/> lacks a proof. Such an audit is never queued.</summary>
    MissingProof,
}

/// <summary>
/// A scheduled check that another node really stores a replica, due at a monotonic time. <c>Leaves</c> is the number of
/// 16 KiB blocks that each challenge asks for. <c>Challenges</c> is the number of challenges that the node must still
/// pass, and <c>Tries</c> counts attempts without a clear answer.
/// </summary>
internal sealed record ScheduledAudit(
    ReplicaKey Copy, AuditCause Cause, long DueMs, int Leaves, int Challenges = 1, int Tries = 0);

/// <summary>
/// This node's pending audits, one per replica. Each audited node gets one challenge at a time, and routine audits
/// yield to any other audit of that node that is due. Waiting audits use no CPU time. Times are monotonic.
/// </summary>
internal sealed class AuditQueue
{
    private static readonly Comparer<ScheduledAudit> _byDueTime =
        Comparer<ScheduledAudit>.Create((a, b) => (a.DueMs, a.Copy).CompareTo((b.DueMs, b.Copy)));

    private readonly SortedDictionary<ReplicaKey, ScheduledAudit> _byCopy = [];
    private readonly SortedDictionary<NodeId, PerHolderAuditQueue> _holders = [];
    private readonly SortedSet<(long ReadyMs, NodeId Holder)> _ready = [];
    private int _turns;

    private sealed class PerHolderAuditQueue
    {
        public SortedSet<ScheduledAudit> Turns { get; } = new(_byDueTime);
        public SortedSet<ScheduledAudit> Others { get; } = new(_byDueTime);
        public long NotBeforeMs { get; set; } = long.MinValue;
        public long ReadyMs { get; set; } = long.MaxValue;
        public bool IsChallenged { get; set; }
        public bool HasTimedOut { get; set; }

        public SortedSet<ScheduledAudit> GetSet(ScheduledAudit audit) =>
            audit.Cause == AuditCause.Routine ? Turns : Others;
    }

    /// <summary>Earliest time at which an audit can start, or <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    public bool HasRoutineAudits => _turns > 0;

    public bool Contains(ReplicaKey copy) => _byCopy.ContainsKey(copy);

    public bool IsChallenged(NodeId holder) => _holders.GetValueOrDefault(holder)?.IsChallenged ?? false;

    /// <summary>Whether a challenge to a node has timed out. Reset once the node has no pending audits.</summary>
    public bool HasTimedOut(NodeId holder) => _holders.GetValueOrDefault(holder)?.HasTimedOut ?? false;

    /// <summary>Queues an audit. If the replica already has one, the higher <see cref="AuditCause"/> wins.</summary>
    public void Add(ScheduledAudit audit)
    {
        var audits = _holders.GetOrAdd(audit.Copy.Holder);
        if (_byCopy.TryGetValue(audit.Copy, out var other))
        {
            if (other.Cause >= audit.Cause) return;
            Remove(audits, other);
        }
        _byCopy.Add(audit.Copy, audit);
        audits.GetSet(audit).Add(audit);
        if (audit.Cause == AuditCause.Routine) _turns++;
        Reorder(audit.Copy.Holder, audits);
    }

    /// <summary>Removes and returns the next audit. <see cref="NextDueMs"/> must have been reached.</summary>
    public ScheduledAudit Dequeue(long nowMs)
    {
        var holder = _ready.Min.Holder;
        var audits = _holders[holder];
        var audit = audits.Others.Min is { } other && other.DueMs <= nowMs ? other : audits.Turns.Min!;
        Remove(audits, audit);
        Reorder(holder, audits);
        return audit;
    }

    /// <summary>
    /// Records that a node has been sent an audit challenge. Its next audit waits until this one ends, and starts no
    /// earlier than <paramref name="notBeforeMs"/>.
    /// </summary>
    public void OnChallengeStarted(NodeId holder, long notBeforeMs)
    {
        var audits = _holders.GetOrAdd(holder);
        (audits.IsChallenged, audits.NotBeforeMs) = (true, notBeforeMs);
        Reorder(holder, audits);
    }

    public void OnChallengeEnded(NodeId holder, bool timedOut)
    {
        var audits = _holders.GetOrAdd(holder);
        audits.IsChallenged = false;
        audits.HasTimedOut |= timedOut;
        Reorder(holder, audits);
    }

    private void Remove(PerHolderAuditQueue audits, ScheduledAudit audit)
    {
        _byCopy.Remove(audit.Copy);
        audits.GetSet(audit).Remove(audit);
        if (audit.Cause == AuditCause.Routine) _turns--;
    }

    private void Reorder(NodeId holder, PerHolderAuditQueue audits)
    {
        var dueMs = Math.Min(audits.Turns.Min?.DueMs ?? long.MaxValue, audits.Others.Min?.DueMs ?? long.MaxValue);
        var readyMs = audits.IsChallenged ? long.MaxValue : Math.Max(dueMs, audits.NotBeforeMs);
        if (dueMs == long.MaxValue && !audits.IsChallenged) _holders.Remove(holder);
        if (readyMs == audits.ReadyMs) return;
        _ready.Remove((audits.ReadyMs, holder));
        if (readyMs != long.MaxValue) _ready.Add((readyMs, holder));
        audits.ReadyMs = readyMs;
        NextDueMs = _ready.Count == 0 ? long.MaxValue : _ready.Min.ReadyMs;
    }
}
