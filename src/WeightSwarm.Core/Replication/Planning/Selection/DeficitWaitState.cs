using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// When this node first saw that a slice needs replicas, per urgency class (<c>U0</c> to <c>U3</c>), and its turn to
/// fetch it in the last pass (<c>Slot</c>). Turns are counted from no earlier than <c>SlotsFromMs</c>, when the turn
/// last moved forward. This is the planner's only state between passes. Times are monotonic milliseconds, or null if
/// never seen.
/// </summary>
internal readonly record struct DeficitWaitState(long? U0, long? U1, long? U2, long? U3, int Slot, long SlotsFromMs)
{
    public static DeficitWaitState None { get; } = new(null, null, null, null, int.MaxValue, long.MinValue);

    /// <summary>
    /// Returns the time from which nodes take turns to fetch the slice: after the confirmation delay, and not before
    /// this node last moved up in line. It moves up when nodes ahead drop out or a fetch claim lapses; many later nodes
    /// may be overdue by then, and without this restart they would all act together.
    /// </summary>
    public long GetTurnsStartMs(Urgency urgency, long confirmMs) =>
        Math.Max(GetSinceMs(urgency) + confirmMs, SlotsFromMs);

    /// <summary>
    /// Returns when the slice was first seen to need replicas at the given urgency, which must have been recorded.
    /// </summary>
    public long GetSinceMs(Urgency urgency) => (urgency switch
    {
        Urgency.U0 => U0,
        Urgency.U1 => U1,
        Urgency.U2 => U2,
        _ => U3,
    })!.Value;

    /// <summary>
    /// The highest number of replicas and fetch claims seen while space was scarce. Each increase restarts this node's
    /// wait, so that all nodes see one replica before the next is placed.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// Returns a copy that records the slice's current urgency and this node's place in line at a monotonic time. An
    /// earlier time for the same urgency is kept. <paramref name="copies"/> is the number of replicas and claims if
    /// space is scarce, otherwise 0.
    /// </summary>
    public DeficitWaitState WithObservation(Urgency urgency, int slot, int copies, long nowMs)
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
            Urgency.U0 => seen with { U0 = U0 ?? nowMs },
            Urgency.U1 => seen with { U1 = U1 ?? nowMs },
            Urgency.U2 => seen with { U2 = U2 ?? nowMs },
            _ => seen with { U3 = U3 ?? nowMs },
        };
    }
}
