using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Tracks this node's wait for its turn to fetch one under-replicated model slice, across planner passes. Times are
/// monotonic milliseconds.
/// </summary>
internal readonly record struct SliceFetchWaitState
{
    /// <summary>The place of a node that is behind all others, because it has no space.</summary>
    public const int LastSlot = NotQueued - 1;

    private const int NotQueued = int.MaxValue;
    private const long LongAgo = long.MinValue;

    /// <summary>The state before the shortage is first seen.</summary>
    public static SliceFetchWaitState None { get; } = new() { Slot = NotQueued, RestartedMs = LongAgo };

    /// <summary>This node's place in the queue of nodes that could fetch the slice.</summary>
    private int Slot { get; init; }

    private bool IsQueued => Slot != NotQueued;

    /// <summary>When this node's wait in the queue last restarted.</summary>
    private long RestartedMs { get; init; }

    // When the shortage was first seen at each urgency; null if never.
    private long? LastCopySinceMs { get; init; }
    private long? FewCopiesSinceMs { get; init; }
    private long? BelowTargetSinceMs { get; init; }
    private long? PoorSpreadSinceMs { get; init; }

    /// <summary>Since when the shortage has been <see cref="ReplicaDeficit.IsCertain"/>; null if it is not.</summary>
    private long? CertainSinceMs { get; init; }

    /// <summary>Returns when the shortage became certain, or else has lasted <paramref name="confirmMs"/>.</summary>
    public long GetConfirmedMs(RepairUrgency urgency, long confirmMs) =>
        Math.Clamp(CertainSinceMs ?? long.MaxValue, GetSinceMs(urgency), GetSinceMs(urgency) + confirmMs);

    /// <summary>
    /// Returns the time from which this node's turn is counted: when the shortage was confirmed, or when this node last
    /// moved up the queue, whichever is later. Without that restart, many nodes would be overdue at once whenever a
    /// node ahead left or timed out.
    /// </summary>
    public long GetTurnsStartMs(RepairUrgency urgency, long confirmMs) =>
        Math.Max(GetConfirmedMs(urgency, confirmMs), RestartedMs);

    /// <summary>Records whether the shortage is <see cref="ReplicaDeficit.IsCertain"/>.</summary>
    public SliceFetchWaitState WithCertainty(bool isCertain, long nowMs) =>
        this with { CertainSinceMs = isCertain ? CertainSinceMs ?? nowMs : null };

    /// <summary>Returns when the slice's repair first had this urgency. Throws if it never did.</summary>
    public long GetSinceMs(RepairUrgency urgency) => (urgency switch
    {
        RepairUrgency.LastCopy => LastCopySinceMs,
        RepairUrgency.FewCopies => FewCopiesSinceMs,
        RepairUrgency.BelowTarget => BelowTargetSinceMs,
        _ => PoorSpreadSinceMs,
    })!.Value;

    /// <summary>
    /// The most replicas, including fetches, seen while space was scarce. Each increase restarts this node's wait to
    /// fetch the slice, so that replicas are added one at a time.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>Whether this node is leaving the slice to the <see cref="HigherRankedFetchers"/>.</summary>
    private bool IsDeferring { get; init; }

    /// <summary>While <see cref="IsDeferring"/>, their best progress so far and when they reached it.</summary>
    private (int Slices, long AtMs) Delivered { get; init; }

    /// <summary>
    /// Records the progress of the <see cref="HigherRankedFetchers"/>. Pass null once this node stops waiting for them.
    /// That restarts its wait in the queue, so that the queued nodes do not all take over at once.
    /// </summary>
    public SliceFetchWaitState WithFetcherProgress(int? slices, long nowMs)
    {
        if (slices is not { } count) return IsDeferring ? this with { IsDeferring = false, RestartedMs = nowMs } : this;
        var hasNoProgress = IsDeferring && count <= Delivered.Slices;
        return hasNoProgress ? this : this with { IsDeferring = true, Delivered = (count, nowMs) };
    }

    /// <summary>
    /// Returns the time until which this node leaves the slice to the <see cref="HigherRankedFetchers"/>. That is
    /// <c>ClaimTtlMs</c> after they last completed a slice, but at most <c>MaxFetchMs</c> after the slice began to lack
    /// replicas. Both timeouts are multiplied by <paramref name="timeoutFactor"/>. The second does not apply to nodes
    /// that <paramref name="haveFiles"/>, because reading a large model takes hours and help would only duplicate it.
    /// </summary>
    public long GetDeferredUntilMs(
        RepairUrgency urgency, ReplicaFetchDelays delays, int timeoutFactor, bool haveFiles = false)
    {
        if (!IsDeferring) return LongAgo;
        var stalledAtMs = Delivered.AtMs + timeoutFactor * delays.ClaimTtlMs;
        if (haveFiles) return stalledAtMs;
        var overdueAtMs = GetSinceMs(urgency) + timeoutFactor * delays.MaxFetchMs;
        return Math.Min(stalledAtMs, overdueAtMs);
    }

    /// <summary>
    /// Records the slice's urgency and this node's place in line to fetch it. Pass the replica count, including
    /// fetches, as <paramref name="copies"/> only if space is scarce, and otherwise 0.
    /// </summary>
    public SliceFetchWaitState WithObservation(RepairUrgency urgency, int slot, int copies, long nowMs)
    {
        var hasLineMoved = slot < Slot || copies > Copies;
        var restarts = IsQueued && hasLineMoved;
        var seen = this with
        {
            Slot = slot,
            RestartedMs = restarts ? nowMs : RestartedMs,
            Copies = Math.Max(copies, Copies),
        };
        return urgency switch
        {
            RepairUrgency.LastCopy => seen with { LastCopySinceMs = LastCopySinceMs ?? nowMs },
            RepairUrgency.FewCopies => seen with { FewCopiesSinceMs = FewCopiesSinceMs ?? nowMs },
            RepairUrgency.BelowTarget => seen with { BelowTargetSinceMs = BelowTargetSinceMs ?? nowMs },
            _ => seen with { PoorSpreadSinceMs = PoorSpreadSinceMs ?? nowMs },
        };
    }
}
