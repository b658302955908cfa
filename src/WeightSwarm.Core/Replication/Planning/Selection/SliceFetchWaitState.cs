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
    public static SliceFetchWaitState None { get; } = new(null, null, null, null, int.MaxValue, long.MinValue);

    /// <summary>
    /// Returns when this node's wait for its turn to fetch the model slice starts: once the shortage has lasted for
    /// <paramref name="confirmMs"/>. The wait restarts if this node later moves up the queue, because a node ahead left
    /// or its fetch timed out. Otherwise many overdue nodes would then fetch at once.
    /// </summary>
    public long GetTurnsStartMs(RepairUrgency urgency, long confirmMs) =>
        Math.Max(GetSinceMs(urgency) + confirmMs, SlotsFromMs);

    /// <summary>
    /// Returns when the model slice was first seen to lack replicas at the given urgency. Throws if it never was.
    /// </summary>
    public long GetSinceMs(RepairUrgency urgency) => (urgency switch
    {
        RepairUrgency.U0 => U0,
        RepairUrgency.U1 => U1,
        RepairUrgency.U2 => U2,
        _ => U3,
    })!.Value;

    /// <summary>
    /// The highest replica count seen for the model slice while space was scarce, including fetches in progress. Each
    /// increase restarts this node's wait to fetch it, so that all nodes learn of one new replica before another
    /// starts.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// The download progress of the nodes ahead of this one in the queue to fetch the model: the most slices that they
    /// have had in total, and when they reached that number. Null while this node is not waiting for them.
    /// </summary>
    public (int Slices, long AtMs)? Delivered { get; init; }

    /// <summary>
    /// Returns this state updated with the download progress (total slices) of the nodes ahead of this one in the queue
    /// to fetch the model. Pass null once too few of them are downloading. This node's wait for its turn then restarts,
    /// so that the waiting nodes do not all take over at once.
    /// </summary>
    public SliceFetchWaitState WithWorkers(int? slices, long nowMs) =>
        slices is not { } count ? Delivered is null ? this : this with { Delivered = null, SlotsFromMs = nowMs }
        : count <= Delivered?.Slices ? this : this with { Delivered = (count, nowMs) };

    /// <summary>
    /// Returns when this node stops waiting for the nodes ahead of it in the queue to fetch the slice. It stops if they
    /// gain no slice for <c>ClaimTtlMs</c>, or once the shortage has lasted for <c>MaxFetchMs</c>. Both timeouts are
    /// multiplied by <paramref name="patience"/>.
    /// </summary>
    public long GetLeftToWorkersUntilMs(RepairUrgency urgency, ReplicaFetchDelays waits, int patience) =>
        Delivered is not { } delivered ? long.MinValue : Math.Min(
            delivered.AtMs + patience * waits.ClaimTtlMs, GetSinceMs(urgency) + patience * waits.MaxFetchMs);

    /// <summary>
    /// Returns this state updated with how urgently the model slice needs replicas, and with this node's place in the
    /// queue to fetch it. The time at which each urgency was first seen is kept. If space is scarce,
    /// <paramref name="copies"/> is the number of replicas stored or being fetched; otherwise it is 0.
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
