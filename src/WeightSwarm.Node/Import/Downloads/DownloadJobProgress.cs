namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Tracks a download job's progress. Thread-safe.</summary>
internal sealed class DownloadJobProgress
{
    private readonly Lock _lock = new();
    private DownloadProgressSnapshot _current = new("waiting", "", 0, 0);

    public DownloadProgressSnapshot Current
    {
        get
        {
            lock (_lock) return _current;
        }
    }

    /// <summary>
    /// Adds to the job's completed bytes; the amount is negative if work has to be repeated. If the bytes were just
    /// downloaded (<paramref name="isFetched"/>), the job is no longer shown as waiting.
    /// </summary>
    public void Add(long bytes, bool isFetched)
    {
        lock (_lock) _current =
            _current with { Done = _current.Done + bytes, WaitReason = isFetched ? "" : _current.WaitReason };
    }

    public void Set(string phase, long bytes, long totalBytes)
    {
        lock (_lock) _current = new DownloadProgressSnapshot(phase, "", bytes, totalBytes);
    }

    public void SetWaiting(string reason)
    {
        lock (_lock) _current = _current with { WaitReason = reason };
    }

    /// <summary>Marks the job as waiting, with the reason and the local time of its next attempt.</summary>
    public void SetWaiting(string reason, DateTimeOffset retryAt) =>
        SetWaiting(string.Create(CultureInfo.InvariantCulture, $"{reason}; retrying at {retryAt:HH:mm:ss}"));
}

/// <summary>
/// A job's progress in its current phase, in bytes. The total is 0 if not applicable, and the wait reason is empty if
/// the job is not waiting.
/// </summary>
internal sealed record DownloadProgressSnapshot(string Phase, string WaitReason, long Done, long Total);
