namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Tracks when each alert was first and last seen. A flapping alert counts as continuously present until it has been
/// absent for a quiet period. Not thread-safe.
/// </summary>
internal sealed class AlertTracker
{
    private readonly Dictionary<(string Name, string About), Sighting> _seen = [];
    private long? _firstCheckMs;

    private readonly record struct Sighting(long FirstMs, long LastMs, int Rank, long StageSinceMs);

    /// <summary>
    /// Records the current alerts that are not deferred, at the given monotonic time. An alert that recurs after
    /// <paramref name="quietMs"/> counts as new.
    /// </summary>
    public void Record(IEnumerable<Alert> present, long nowMs, long quietMs)
    {
        _firstCheckMs ??= nowMs;
        foreach (var alert in present.Where(alert => !alert.IsDeferred))
        {
            var continues = _seen.TryGetValue(alert.Key, out var seen) && nowMs - seen.LastMs < quietMs;
            var isSameStage = continues && seen.Rank == alert.Rank;
            _seen[alert.Key] = new Sighting(
                continues ? seen.FirstMs : nowMs, nowMs, alert.Rank, isSameStage ? seen.StageSinceMs : nowMs);
        }
    }

    /// <summary>Returns the <see cref="Alert.Rank"/> with which an alert was last seen; 0 if it never was.</summary>
    public int GetRank((string Name, string About) alert) => _seen.GetValueOrDefault(alert).Rank;

    /// <summary>Returns the milliseconds for which <see cref="Alert.Rank"/> has not changed.</summary>
    public long GetStageDurationMs((string Name, string About) alert, long nowMs) =>
        _seen.TryGetValue(alert, out var seen) ? nowMs - seen.StageSinceMs : 0;

    public long GetDurationMs((string Name, string About) alert, long nowMs) =>
        _seen.TryGetValue(alert, out var seen) ? nowMs - seen.FirstMs : 0;

    /// <summary>
    /// Returns the milliseconds since an alert was last seen. For an alert that was never seen, returns the time since
    /// tracking began.
    /// </summary>
    public long GetAbsenceMs((string Name, string About) alert, long nowMs) =>
        nowMs - (_seen.TryGetValue(alert, out var seen) ? seen.LastMs : _firstCheckMs ?? nowMs);

    public void Forget(long nowMs, long afterMs)
    {
        foreach (var (alert, seen) in _seen)
            if (nowMs - seen.LastMs > afterMs) _seen.Remove(alert);
    }
}
