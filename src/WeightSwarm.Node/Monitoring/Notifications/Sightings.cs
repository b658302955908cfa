namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Since when each matter is there, and for how long it has been gone. What comes and goes is there all the while: only
/// after a calm time is it taken to be gone. Not for several threads.
/// </summary>
internal sealed class Sightings
{
    private readonly Dictionary<(string Name, string About), (long FirstMs, long LastMs)> _seen = [];
    private long? _begunMs;

    /// <summary>Takes down what is there now.</summary>
    /// <param name="present">All of it.</param>
    /// <param name="nowMs">On a clock that never goes back.</param>
    /// <param name="calmMs">After so long without it, a matter that comes again is a new one.</param>
    public void Look(IEnumerable<Matter> present, long nowMs, long calmMs)
    {
        _begunMs ??= nowMs;
        foreach (var matter in present)
            _seen[matter.Key] = _seen.TryGetValue(matter.Key, out var seen) && nowMs - seen.LastMs < calmMs
                ? (seen.FirstMs, nowMs) : (nowMs, nowMs);
    }

    /// <summary>For how long it has been there, milliseconds.</summary>
    public long LastedMs((string Name, string About) matter, long nowMs) =>
        _seen.TryGetValue(matter, out var seen) ? nowMs - seen.FirstMs : 0;

    /// <summary>For how long nobody has seen it, milliseconds; of one that was never seen: since the first
    /// look.</summary>
    public long GoneMs((string Name, string About) matter, long nowMs) =>
        nowMs - (_seen.TryGetValue(matter, out var seen) ? seen.LastMs : _begunMs ?? nowMs);

    /// <summary>Forgets what has been gone for so long that nobody asks for it any more.</summary>
    public void Forget(long nowMs, long afterMs)
    {
        foreach (var (matter, seen) in _seen)
            if (nowMs - seen.LastMs > afterMs) _seen.Remove(matter);
    }
}
