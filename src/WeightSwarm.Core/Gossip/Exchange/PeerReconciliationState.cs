using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The state of reconciling gossip records with one peer. Times are monotonic.</summary>
internal sealed class PeerReconciliationState
{
    /// <summary>Reconciles the records that this node compares with every peer. Created on first use.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>The state for each bucket; null until one is reconciled.</summary>
    public SortedDictionary<int, BucketReconciliationState>? ByBucket { get; set; }

    public long LastMs { get; set; } = long.MinValue;

    /// <summary>Time at which the first reconciliation with this peer completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>Whether the next reconciliation is scheduled for an exact time, and must not be moved.</summary>
    public bool RepeatScheduled { get; set; }

    /// <summary>When this peer started waiting for its turn; null if it is not waiting.</summary>
    public long? WaitingSinceMs { get; set; }

    public bool IsOpen => Reconciler is { IsOpen: true } ||
        ByBucket is not null && ByBucket.Values.Any(state => state.Reconciler is { IsOpen: true });

    public BucketReconciliationState GetBucket(int bucket) => (ByBucket ??= []).GetOrAdd(bucket);

    /// <summary>
    /// Schedules another reconciliation soon. A peer receives broadcasts only once it is a neighbour, so it can miss
    /// records between its first reconciliation and that moment.
    /// </summary>
    public void RepeatSoon(TimingProfile timings, Instant now) =>
        (LastMs, RepeatScheduled) = (now.MonotonicMs - timings.ReconcileMs + 2 * timings.GraftMs, true);

    public void Wait(Instant now) => WaitingSinceMs ??= now.MonotonicMs;

    public void Start(Instant now) => (LastMs, RepeatScheduled, WaitingSinceMs) = (now.MonotonicMs, false, null);

    /// <summary>Discards the state of every scope, so that reconciliation with this peer starts from scratch.</summary>
    public void Reset() => (Reconciler, ByBucket) = (null, null);
}

/// <summary>The state of reconciling one bucket with one peer.</summary>
internal sealed class BucketReconciliationState
{
    /// <summary>Created when this node first starts to reconcile the bucket.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>Monotonic time of the last reconciliation.</summary>
    public long LastMs { get; set; } = long.MinValue;
}
