namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Tracks when each alert was first and last seen. A flapping alert counts as continuously present until it has been
/// absent for a quiet period. Not thread-safe.
/// </summary>
internal sealed class Sightings
{
    private readonly Dictionary<(string Name, string About), (long FirstMs, long LastMs)> _seen = [];
    private long? _begunMs;

    /// <summary>Records the current alerts.</summary>
    /// <param name="present">All current alerts.</param>
    /// <param name="nowMs">Monotonic time.</param>
    /// <param name="calmMs">An alert that recurs after this long counts as new.</param>
    public void Look(IEnumerable<Matter> present, long nowMs, long calmMs)
    {
        _begunMs ??= nowMs;
        foreach (var matter in present)
            _seen[matter.Key] = _seen.TryGetValue(matter.Key, out var seen) && nowMs - seen.LastMs < calmMs
                ? (seen.FirstMs, nowMs) : (nowMs, nowMs);
    }

    /// <summary>Returns the milliseconds since an alert was first seen.</summary>
    public long LastedMs((string Name, string About) matter, long nowMs) =>
        _seen.TryGetValue(matter, out var seen) ? nowMs - seen.FirstMs : 0;

    /// <summary>
    /// Returns the milliseconds since an alert was last seen, or since the first check if it never was.
    /// </summary>
    public long GoneMs((string Name, string About) matter, long nowMs) =>
        nowMs - (_seen.TryGetValue(matter, out var seen) ? seen.LastMs : _begunMs ?? nowMs);

    /// <summary>Forgets alerts that have been absent for longer than the given time.</summary>
    public void Forget(long nowMs, long afterMs)
    {
        foreach (var (matter, seen) in _seen)
            if (nowMs - seen.LastMs > afterMs) _seen.Remove(matter);
    }
}
