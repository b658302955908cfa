namespace WeightSwarm.Node.Import.Downloads;

/// <summary>How far a job is. May be called from any thread.</summary>
internal sealed class JobProgress
{
    private readonly Lock _lock = new();
    private JobState _now = new("waiting", "", 0, 0);

    /// <summary>As it is now.</summary>
    public JobState Now
    {
        get
        {
            lock (_lock) return _now;
        }
    }

    /// <summary>Another phase begins, of so many bytes.</summary>
    public void Begin(string phase, long totalBytes)
    {
        lock (_lock) _now = new JobState(phase, "", 0, totalBytes);
    }

    /// <summary>So many bytes more are done; fewer, where something has to be done again.</summary>
    /// <param name="bytes">How many.</param>
    /// <param name="isFetched">They have just come: whatever it waited for is over.</param>
    public void Add(long bytes, bool isFetched)
    {
        lock (_lock) _now = _now with { Done = _now.Done + bytes, Trouble = isFetched ? "" : _now.Trouble };
    }

    /// <summary>So many are done.</summary>
    public void Set(string phase, long bytes, long totalBytes)
    {
        lock (_lock) _now = new JobState(phase, "", bytes, totalBytes);
    }

    /// <summary>Nothing comes for now, and why.</summary>
    public void Wait(string trouble)
    {
        lock (_lock) _now = _now with { Trouble = trouble };
    }
}

/// <summary>Where a job stands.</summary>
/// <param name="Phase">What it does.</param>
/// <param name="Trouble">What it waits for; empty while it does not.</param>
/// <param name="Done">Bytes of the phase that are done.</param>
/// <param name="Total">Bytes of the phase; 0 where it has none.</param>
internal sealed record JobState(string Phase, string Trouble, long Done, long Total);
