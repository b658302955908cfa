using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>The reason for an audit. If two apply, the later value takes precedence.</summary>
internal enum AuditCause
{
    /// <summary>This node's scheduled turn has come.</summary>
    Turn,
    /// <summary>The holder has restarted.</summary>
    Restart,
    /// <summary>The replica is newly advertised.</summary>
    FirstHolding,
    /// <summary>The holder denied the slice.</summary>
    Denial,
    /// <summary>This replica, or another on the same holder, failed an audit.</summary>
    Failure,
}

/// <summary>A pending audit of one replica.</summary>
/// <param name="Copy">The replica to audit.</param>
/// <param name="Cause">The reason for the audit.</param>
/// <param name="DueMs">Due time on the monotonic clock.</param>
/// <param name="Leaves">Number of leaves per challenge.</param>
/// <param name="Challenges">Number of challenges still to pass.</param>
/// <param name="Tries">Number of attempts without a clear answer.</param>
internal sealed record AuditDuty(
    CopyKey Copy, AuditCause Cause, long DueMs, int Leaves, int Challenges = 1, int Tries = 0);

/// <summary>This node's pending audits, one per replica, ordered by due time.</summary>
internal sealed class AuditDuties
{
    private readonly SortedDictionary<CopyKey, AuditDuty> _byCopy = [];
    private readonly SortedSet<(long DueMs, CopyKey Copy)> _queue = [];

    public int Count => _byCopy.Count;

    /// <summary>Earliest due time (monotonic), or <see cref="long.MaxValue"/> if the queue is empty.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    public AuditDuty? Of(CopyKey copy) => _byCopy.GetValueOrDefault(copy);

    /// <summary>Removes and returns the earliest audit.</summary>
    public AuditDuty Take()
    {
        var copy = _queue.Min.Copy;
        var duty = _byCopy[copy];
        Remove(copy);
        return duty;
    }

    /// <summary>Adds an audit, unless the replica already has one with an equal or stronger cause.</summary>
    public void Add(AuditDuty duty)
    {
        if (_byCopy.TryGetValue(duty.Copy, out var other))
        {
            if (other.Cause >= duty.Cause) return;
            Remove(duty.Copy);
        }
        _byCopy.Add(duty.Copy, duty);
        _queue.Add((duty.DueMs, duty.Copy));
        NextDueMs = Math.Min(NextDueMs, duty.DueMs);
    }

    private void Remove(CopyKey copy)
    {
        if (!_byCopy.Remove(copy, out var duty)) return;
        _queue.Remove((duty.DueMs, copy));
        NextDueMs = _queue.Count == 0 ? long.MaxValue : _queue.Min.DueMs;
    }
}
