using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The planner's only state between passes, for one model slice. <c>U0</c> to <c>U3</c> are when it was first seen to
/// need replicas at each urgency (null if never). <c>Slot</c> is this node's place in the fetch queue;
/// <c>SlotsFromMs</c> is when the node last moved up, restarting its wait. Times are monotonic milliseconds.
/// </summary>
internal readonly record struct SliceFetchWaitState(long? U0, long? U1, long? U2, long? U3, int Slot, long SlotsFromMs)
{
    public static SliceFetchWaitState None { get; } = new(null, null, null, null, int.MaxValue, long.MinValue);

    /// <summary>
    /// Returns when nodes start taking turns to fetch the model slice: after the confirmation delay, or when this node
    /// last moved up the queue, if later. This node moves up when a node ahead leaves or lets its announced fetch
    /// expire. Restarting the wait then stops many overdue nodes from fetching at once.
    /// </summary>
    public long GetTurnsStartMs(RepairUrgency urgency, long confirmMs) =>
        Math.Max(GetSinceMs(urgency) + confirmMs, SlotsFromMs);

    /// <summary>
    /// Returns when the model slice was first seen to need replicas at this urgency, which must have been recorded.
    /// </summary>
    public long GetSinceMs(RepairUrgency urgency) => (urgency switch
    {
        RepairUrgency.U0 => U0,
        RepairUrgency.U1 => U1,
        RepairUrgency.U2 => U2,
        _ => U3,
    })!.Value;

    /// <summary>
    /// The most replicas (stored or being fetched) seen while space was scarce. Each increase restarts this node's
    /// wait, so that all nodes see one replica before the next is placed.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// The best progress, in total slices, of the higher-ranked nodes that are fetching the model, and when it was
    /// reached; null while this node is not waiting for such nodes.
    /// </summary>
    public (int Slices, long AtMs)? Delivered { get; init; }

    /// <summary>
    /// Returns a copy updated with the total slices of the higher-ranked nodes that are fetching the model. Pass null
    /// if too few are fetching; the staggered wait then restarts, so that waiting nodes do not all take over at once.
    /// </summary>
    public SliceFetchWaitState WithWorkers(int? slices, long nowMs) =>
        slices is not { } count ? Delivered is null ? this : this with { Delivered = null, SlotsFromMs = nowMs }
        : count <= Delivered?.Slices ? this : this with { Delivered = (count, nowMs) };

    /// <summary>
    /// Returns when this node stops waiting for higher-ranked nodes to fetch the slice: one fetch announcement timeout
    /// after they last gained a slice, or at the maximum fetch time. <paramref name="patience"/> multiplies both.
    /// </summary>
    public long GetLeftToWorkersUntilMs(RepairUrgency urgency, ReplicaFetchDelays waits, int patience) =>
        Delivered is not { } delivered ? long.MinValue : Math.Min(
            delivered.AtMs + patience * waits.ClaimTtlMs, GetSinceMs(urgency) + patience * waits.MaxFetchMs);

    /// <summary>
    /// Returns a copy updated with the model slice's urgency and this node's place in the queue, keeping the time that
    /// urgency was first seen. <paramref name="copies"/> counts stored and incoming replicas if space is scarce;
    /// otherwise it is 0.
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
