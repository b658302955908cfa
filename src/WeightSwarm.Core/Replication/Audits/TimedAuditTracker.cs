using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>A peer's answers to timed challenges for one replica, since this daemon started.</summary>
/// <param name="InTime">Number of correct answers within the time limit.</param>
/// <param name="Slow">Number of correct but late answers.</param>
/// <param name="Different">Number of answers with a different hash.</param>
/// <param name="Unclear">Number of challenges that ended without a hash to compare.</param>
/// <param name="WasSlow">Whether the last correct answer was late.</param>
public sealed record TimedAuditResults(int InTime, int Slow, int Different, int Unclear, bool WasSlow)
{
    /// <summary>The state before any challenge.</summary>
    public static TimedAuditResults None { get; } = new(0, 0, 0, 0, false);
}

/// <summary>
/// Tracks how peers answer this node's timed challenges: requests to hash stored data faster than it could be
/// downloaded. The results are not gossiped and do not affect replica counts, because a slow or busy disk or a distant
/// peer can also cause a late answer. Not thread-safe.
/// </summary>
public sealed class TimedAuditTracker
{
    private readonly SortedDictionary<ReplicaKey, TimedAuditResults> _copies = [];

    /// <summary>All challenged replicas, in key order.</summary>
    public IReadOnlyDictionary<ReplicaKey, TimedAuditResults> Copies => _copies;

    /// <summary>Returns the timed challenge results of a replica; all zero if it was never challenged.</summary>
    public TimedAuditResults Get(ReplicaKey copy) =>
        _copies.GetValueOrDefault(copy, TimedAuditResults.None);

    internal void RecordOutcome(ReplicaKey copy, TimedAuditOutcome outcome)
    {
        var results = Get(copy);
        _copies[copy] = outcome switch
        {
            TimedAuditOutcome.InTime => results with { InTime = results.InTime + 1, WasSlow = false },
            TimedAuditOutcome.Slow => results with { Slow = results.Slow + 1, WasSlow = true },
            TimedAuditOutcome.Different => results with { Different = results.Different + 1 },
            _ => results with { Unclear = results.Unclear + 1 },
        };
    }

    internal void Forget(ReplicaKey copy) => _copies.Remove(copy);
}
