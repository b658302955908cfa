namespace WeightSwarm.Simulation.Churn;

internal enum ChurnEvent : byte
{
    On, Off, Death, Notice, Border, Lease, Chunk, Pass, Look, Trim, Release, Hour, Story, StoryEnds,
}

/// <summary>A scheduled event and the node, slice or transfer that it concerns.</summary>
internal readonly record struct ChurnHappening(ChurnEvent What, int Which, int Spell, object? Thing);

/// <summary>
/// Queue of future events by time. Simultaneous events run in the order in which they were scheduled.
/// </summary>
internal sealed class ChurnQueue
{
    private readonly PriorityQueue<ChurnHappening, (long AtMs, long Number)> _queue = new();
    private long _number;

    public long Count => _number;

    public void At(long ms, ChurnEvent what, int which, int spell = 0, object? thing = null) =>
        _queue.Enqueue(new ChurnHappening(what, which, spell, thing), (ms, _number++));

    public bool TryNext(out ChurnHappening next, out long ms)
    {
        var any = _queue.TryDequeue(out next, out var at);
        ms = at.AtMs;
        return any;
    }
}
