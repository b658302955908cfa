using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Tracks this node's wait for its turn to fetch one under-replicated model slice, across planner passes. <c>U0</c> to
/// <c>U3</c> are when the shortage was first seen at each urgency level (null if never). <c>Slot</c> is this node's
/// place in the queue of nodes that could fetch the slice, and <c>SlotsFromMs</c> is when its wait last restarted.
/// Times are monotonic milliseconds.
/// </summary>
internal readonly record struct SliceFetchWaitState(long? U0, long? U1, long? U2, long? U3, int Slot, long SlotsFromMs)
{
    /// <summary>The place of a node that is behind all others, because it has no space.</summary>
    public const int LastSlot = int.MaxValue - 1;

    public static SliceFetchWaitState None { get; } = new(null, null, null, null, int.MaxValue, long.MinValue);

    /// <summary>
    /// Returns the time from which this node's turn is counted: when the shortage has lasted
    /// <paramref name="confirmMs"/>, or when this node last moved up the queue, whichever is later. Without that
    /// restart, many nodes would be overdue at once whenever a node ahead left or timed out.
    /// </summary>
    public long GetTurnsStartMs(RepairUrgency urgency, long confirmMs) =>
        Math.Max(GetSinceMs(urgency) + confirmMs, SlotsFromMs);

    /// <summary>Returns when the slice's repair first had this urgency. Throws if it never did.</summary>
    public long GetSinceMs(RepairUrgency urgency) => (urgency switch
    {
        RepairUrgency.U0 => U0,
        RepairUrgency.U1 => U1,
        RepairUrgency.U2 => U2,
        _ => U3,
    })!.Value;

    /// <summary>
    /// The most replicas, including fetches, seen while space was scarce. Each increase restarts this node's wait to
    /// fetch the slice, so that replicas are added one at a time.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// The best progress of the <see cref="HigherRankedFetchers"/> so far, and when they reached it. Null while this
    /// node is not waiting for them.
    /// </summary>
    public (int Slices, long AtMs)? Delivered { get; init; }

    /// <summary>
    /// Records the progress of the <see cref="HigherRankedFetchers"/>. Pass null once this node stops waiting for them.
    /// That restarts its wait in the queue, so that the queued nodes do not all take over at once.
    /// </summary>
    public SliceFetchWaitState WithFetcherProgress(int? slices, long nowMs) =>
        slices is not { } count ? Delivered is null ? this : this with { Delivered = null, SlotsFromMs = nowMs }
        : count <= Delivered?.Slices ? this : this with { Delivered = (count, nowMs) };

    /// <summary>
    /// Returns the time until which this node leaves the slice to the <see cref="HigherRankedFetchers"/>. That is
    /// <c>ClaimTtlMs</c> after they last completed a slice, but at most <c>MaxFetchMs</c> after the slice began to lack
    /// replicas. Both timeouts are multiplied by <paramref name="timeoutFactor"/>. The second does not apply to nodes
    /// that <paramref name="haveFiles"/>, because reading a large model takes hours and help would only duplicate it.
    /// </summary>
    public long GetDeferredUntilMs(
        RepairUrgency urgency, ReplicaFetchDelays delays, int timeoutFactor, bool haveFiles = false) =>
        Delivered is not { } delivered ? long.MinValue : Math.Min(
            delivered.AtMs + timeoutFactor * delays.ClaimTtlMs,
            haveFiles ? long.MaxValue : GetSinceMs(urgency) + timeoutFactor * delays.MaxFetchMs);

    /// <summary>
    /// Records the slice's urgency and this node's place in line to fetch it. Pass the replica count, including
    /// fetches, as <paramref name="copies"/> only if space is scarce, and otherwise 0.
    /// </summary>
    public SliceFetchWaitState WithObservation(RepairUrgency urgency, int slot, int copies, long nowMs)
    {
        var isNew = Slot != int.MaxValue && (slot < Slot || copies > Copies);
        var seen = this with
        {
            Slot = slot,
            SlotsFromMs = isNew ? nowMs : SlotsFromMs,
            Copies = Math.Max(copies, Copies),
        };
        return urgency switch
        {
            RepairUrgency.U0 => seen with { U0 = U0 ?? nowMs },
            RepairUrgency.U1 => seen with { U1 = U1 ?? nowMs },
            RepairUrgency.U2 => seen with { U2 = U2 ?? nowMs },
            _ => seen with { U3 = U3 ?? nowMs },
        };
    }
}
