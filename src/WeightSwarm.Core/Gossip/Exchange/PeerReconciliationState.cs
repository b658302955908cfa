using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The state of reconciling gossip records with one peer. Times are monotonic.</summary>
internal sealed class PeerReconciliationState
{
    /// <summary>The reconciler for <see cref="AntiEntropy.MainScope"/>. Created on first use.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>The state for each catalogue shard; null until one is reconciled.</summary>
    public SortedDictionary<int, ShardReconciliationState>? ByBucket { get; set; }

    public long LastMs { get; set; } = long.MinValue;

    /// <summary>Time at which the first reconciliation with this peer completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>Whether the next reconciliation is scheduled for an exact time, and must not be moved.</summary>
    public bool RepeatScheduled { get; set; }

    /// <summary>
    /// When this peer started waiting for its turn; <see cref="long.MaxValue"/> if it is not waiting.
    /// </summary>
    public long WaitingSinceMs { get; set; } = long.MaxValue;

    public bool IsOpen
    {
        get
        {
            if (Reconciler is { IsOpen: true }) return true;
            if (ByBucket is null) return false;
            foreach (var state in ByBucket.Values)
                if (state.Reconciler is { IsOpen: true })
                    return true;
            return false;
        }
    }

    public ShardReconciliationState GetBucket(int bucket)
    {
        ByBucket ??= [];
        if (!ByBucket.TryGetValue(bucket, out var state))
            ByBucket.Add(bucket, state = new ShardReconciliationState());
        return state;
    }

    /// <summary>
    /// Schedules another reconciliation soon. A peer receives broadcasts only once it is a neighbour, so it can miss
    /// records between its first reconciliation and that moment.
    /// </summary>
    public void RepeatSoon(TimingProfile timings, Instant now) =>
        (LastMs, RepeatScheduled) = (now.MonotonicMs - timings.ReconcileMs + 2 * timings.GraftMs, true);

    /// <summary>Marks this peer as waiting for its turn to reconcile, unless it already is.</summary>
    public void Wait(Instant now)
    {
        if (WaitingSinceMs == long.MaxValue) WaitingSinceMs = now.MonotonicMs;
    }

    public void Start(Instant now) =>
        (LastMs, RepeatScheduled, WaitingSinceMs) = (now.MonotonicMs, false, long.MaxValue);

    /// <summary>Discards the state of every scope, so that reconciliation with this peer starts from scratch.</summary>
    public void Reset() => (Reconciler, ByBucket) = (null, null);
}

/// <summary>The state of reconciling one catalogue shard with one peer.</summary>
internal sealed class ShardReconciliationState
{
    /// <summary>Created when this node first starts to reconcile the shard.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>Monotonic time of the last reconciliation.</summary>
    public long LastMs { get; set; } = long.MinValue;
}
