using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// When a deficit was first seen in each urgency class, and this node's turn. This is the planner's only state between
/// passes. Times are monotonic milliseconds, or null if the class has not been seen.
/// </summary>
/// <param name="U0">When the deficit was first seen at U0.</param>
/// <param name="U1">When it was first seen at U1.</param>
/// <param name="U2">When it was first seen at U2.</param>
/// <param name="U3">When it was first seen at U3.</param>
/// <param name="Slot">This node's turn in the last pass.</param>
/// <param name="SlotsFromMs">When the turn last moved forward. Turns are counted from no earlier than this.</param>
internal readonly record struct FirstSeen(long? U0, long? U1, long? U2, long? U3, int Slot, long SlotsFromMs)
{
    /// <summary>The initial state.</summary>
    public static FirstSeen None { get; } = new(null, null, null, null, int.MaxValue, long.MinValue);

    /// <summary>
    /// Returns the time from which a class's turns are counted: after the confirmation time, and not before the turn
    /// last moved forward. It moves when earlier candidates drop out or a claim lapses. Many later candidates may be
    /// overdue by then, and without a restart they would all act together.
    /// </summary>
    public long GetTurnsStartMs(Urgency urgency, long confirmMs) =>
        Math.Max(GetSinceMs(urgency) + confirmMs, SlotsFromMs);

    /// <summary>Returns when the deficit was first seen in a class, which must have been recorded.</summary>
    public long GetSinceMs(Urgency urgency) => (urgency switch
    {
        Urgency.U0 => U0,
        Urgency.U1 => U1,
        Urgency.U2 => U2,
        _ => U3,
    })!.Value;

    /// <summary>
    /// The highest number of replicas and claims seen while space was scarce. Each increase restarts the wait, so that
    /// all nodes see one replica before the next is placed.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// Returns this state with the current class and turn recorded. An earlier time for the class is kept.
    /// </summary>
    /// <param name="urgency">The current class.</param>
    /// <param name="slot">The current turn.</param>
    /// <param name="copies">Number of replicas and claims if space is scarce, otherwise 0.</param>
    /// <param name="nowMs">The monotonic time.</param>
    public FirstSeen WithObservation(Urgency urgency, int slot, int copies, long nowMs)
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
