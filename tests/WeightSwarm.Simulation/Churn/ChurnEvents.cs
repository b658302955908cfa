namespace WeightSwarm.Simulation.Churn;

internal enum ChurnEventKind : byte
{
    On, Off, Death, AbsenceNoticed, PresenceThreshold, LeaseExpired, TransferStep, Pass, Evaluate, Trim, Release, Hour,
    Incident, IncidentEnds,
}

/// <summary>A scheduled event and the node, slice or transfer that it concerns.</summary>
internal readonly record struct ScheduledEvent(ChurnEventKind Kind, int Subject, int Generation, object? Payload);

/// <summary>
/// Queue of future events by time. Simultaneous events run in the order in which they were scheduled.
/// </summary>
internal sealed class ChurnQueue
{
    private readonly PriorityQueue<ScheduledEvent, (long AtMs, long Number)> _queue = new();
    private long _number;

    public long Count => _number;

    public void Schedule(long ms, ChurnEventKind kind, int subject, int generation = 0, object? payload = null) =>
        _queue.Enqueue(new ScheduledEvent(kind, subject, generation, payload), (ms, _number++));

    public bool TryDequeue(out ScheduledEvent next, out long ms)
    {
        var any = _queue.TryDequeue(out next, out var at);
        ms = at.AtMs;
        return any;
    }
}
