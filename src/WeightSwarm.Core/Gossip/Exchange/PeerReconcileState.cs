using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The reconciliation state for one peer. Times are monotonic.</summary>
internal sealed class PeerReconcileState
{
    /// <summary>
    /// Synchronises the records that all nodes keep, whichever catalogue shards they subscribe to. Created on first
    /// use.
    /// </summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>The reconciliation state for each catalogue shard (bucket); null until one is reconciled.</summary>
    public SortedDictionary<int, CatalogueShardReconcileState>? ByBucket { get; set; }

    public long LastMs { get; set; } = long.MinValue;

    /// <summary>Time at which the first reconciliation with this peer completed; null before that.</summary>
    public long? FirstCompletedMs { get; set; }

    /// <summary>Whether the next reconciliation is scheduled for an exact time, and must not be moved.</summary>
    public bool RepeatScheduled { get; set; }

    /// <summary>
    /// When the next reconciliation began to wait for another peer's reconciliation to finish;
    /// <see cref="long.MaxValue"/> if it is not waiting.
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

    /// <summary>Returns the reconciliation state for a catalogue shard (bucket), creating it if necessary.</summary>
    public CatalogueShardReconcileState GetBucket(int bucket)
    {
        ByBucket ??= [];
        if (!ByBucket.TryGetValue(bucket, out var state))
            ByBucket.Add(bucket, state = new CatalogueShardReconcileState());
        return state;
    }

    /// <summary>
    /// Schedules another record sync with this peer soon. A newly connected peer is sent new records only once it
    /// becomes a gossip neighbour, so records can be missed between the first sync and that moment.
    /// </summary>
    public void RepeatSoon(TimingProfile timings, Instant now) =>
        (LastMs, RepeatScheduled) = (now.MonotonicMs - timings.ReconcileMs + 2 * timings.GraftMs, true);

    /// <summary>
    /// Records when the next sync with this peer began waiting for a sync with another peer to finish. Does nothing if
    /// it is already waiting.
    /// </summary>
    public void Wait(Instant now)
    {
        if (WaitingSinceMs == long.MaxValue) WaitingSinceMs = now.MonotonicMs;
    }

    public void Start(Instant now) =>
        (LastMs, RepeatScheduled, WaitingSinceMs) = (now.MonotonicMs, false, long.MaxValue);

    /// <summary>Discards all reconcilers, so that reconciliation starts from scratch.</summary>
    public void Reset() => (Reconciler, ByBucket) = (null, null);
}

/// <summary>The state of reconciling one catalogue shard (bucket) with one peer.</summary>
internal sealed class CatalogueShardReconcileState
{
    /// <summary>The shard's reconciler; null until this node first starts a reconciliation.</summary>
    public RecordSetReconciler? Reconciler { get; set; }

    /// <summary>Monotonic time of the last reconciliation.</summary>
    public long LastMs { get; set; } = long.MinValue;
}
