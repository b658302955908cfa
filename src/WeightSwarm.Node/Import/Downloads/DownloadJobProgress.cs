namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Tracks a job's progress. Thread-safe.</summary>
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

    /// <summary>Starts a new phase.</summary>
    public void StartPhase(string phase, long totalBytes)
    {
        lock (_lock) _current = new DownloadProgressSnapshot(phase, "", 0, totalBytes);
    }

    /// <summary>Adds to the count of completed bytes. The amount is negative if work has to be repeated.</summary>
    /// <param name="bytes">The change in bytes done.</param>
    /// <param name="isFetched">Whether the bytes were just received, which clears the wait reason.</param>
    public void Add(long bytes, bool isFetched)
    {
        lock (_lock) _current =
            _current with { Done = _current.Done + bytes, WaitReason = isFetched ? "" : _current.WaitReason };
    }

    /// <summary>Sets the phase and its progress.</summary>
    public void Set(string phase, long bytes, long totalBytes)
    {
        lock (_lock) _current = new DownloadProgressSnapshot(phase, "", bytes, totalBytes);
    }

    /// <summary>Records why the job is waiting.</summary>
    public void SetWaiting(string reason)
    {
        lock (_lock) _current = _current with { WaitReason = reason };
    }
}

/// <summary>A snapshot of a job's progress.</summary>
/// <param name="Phase">The current phase.</param>
/// <param name="WaitReason">Why the job is waiting; empty if it is not.</param>
/// <param name="Done">Bytes done in this phase.</param>
/// <param name="Total">Total bytes of this phase; 0 if not applicable.</param>
internal sealed record DownloadProgressSnapshot(string Phase, string WaitReason, long Done, long Total);
