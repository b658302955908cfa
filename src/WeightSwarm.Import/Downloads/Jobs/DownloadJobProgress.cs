using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>A job's progress in its current phase, in bytes. The total is 0 if not applicable.</summary>
public sealed record DownloadProgressSnapshot(AddPhase Phase, long Done, long Total)
{
    /// <summary>The explanation of the job's wait; empty if it is not waiting.</summary>
    public string WaitReason => Wait?.Reason ?? "";

    /// <summary>Null if the job is not waiting.</summary>
    internal JobWait? Wait { get; init; }
}

/// <summary>Tracks a download job's progress, and what it waits for. Progress ends a wait. Thread-safe.</summary>
public sealed class DownloadJobProgress(TimeProvider time)
{
    private const long WindowMs = 60_000, StallMs = 30_000;

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _lock = new();
    private DownloadProgressSnapshot _current = new(AddPhase.Waiting, 0, 0);
    private ProgressRate _rate;

    /// <summary>A consistent snapshot of the progress.</summary>
    public DownloadProgressSnapshot Current
    {
        get
        {
            lock (_lock) return _current;
        }
    }

    /// <summary>The recent rate of the current phase; 0 if it is unknown, or the job is waiting or stalled.</summary>
    public long BytesPerSecond
    {
        get
        {
            lock (_lock) return IsStalled || _current.Wait is not null ? 0 : _rate.PerSecond;
        }
    }

    /// <inheritdoc cref="JobWait.NeedsOwner"/>
    internal bool NeedsOwner => Current.Wait is { NeedsOwner: true };

    private long NowMs => (long)time.GetElapsedTime(_createdAt).TotalMilliseconds;

    private bool IsStalled => NowMs - _rate.AdvancedMs > StallMs;

    /// <summary>
    /// Adds to the job's completed bytes; the amount is negative if work has to be repeated. If the bytes were just
    /// downloaded (<paramref name="isFetched"/>), the job is no longer shown as waiting.
    /// </summary>
    internal void Add(long bytes, bool isFetched)
    {
        lock (_lock)
        {
            if (isFetched) Measure(bytes);
            _current = _current with { Done = _current.Done + bytes, Wait = isFetched ? null : _current.Wait };
        }
    }

    internal void Set(AddPhase phase, long bytes, long totalBytes)
    {
        lock (_lock)
        {
            if (phase == _current.Phase && bytes >= _current.Done) Measure(bytes - _current.Done);
            else _rate = new ProgressRate(NowMs);
            _current = new DownloadProgressSnapshot(phase, bytes, totalBytes);
        }
    }

    /// <summary>
    /// Marks the job as waiting. A wait that needs the owner only takes the new reason: a nightly pause must not end
    /// its problem, or the owner would be notified again each morning.
    /// </summary>
    internal void Wait(JobWaitKind kind, string reason)
    {
        lock (_lock)
        {
            var wait = _current.Wait is { NeedsOwner: true } lasting ? lasting : new JobWait(kind, reason);
            _current = _current with { Wait = wait with { Reason = reason } };
        }
    }

    /// <summary>Marks the job as waiting for its hub, with the reason and the local time of its next attempt.</summary>
    internal void WaitForHub(string reason, DateTimeOffset retryAt) =>
        Wait(JobWaitKind.Hub, string.Create(CultureInfo.InvariantCulture, $"{reason}; retrying at {retryAt:HH:mm:ss}"));

    /// <summary>Marks the job as waiting for space, and sets or clears <see cref="JobWait.Stall"/>.</summary>
    internal void WaitForSpace(string reason, Diagnostic? stall)
    {
        lock (_lock) _current = _current with { Wait = new JobWait(JobWaitKind.Space, reason) { Stall = stall } };
    }

    /// <summary>Ends the job's wait, or with <paramref name="only"/> just a wait of that kind.</summary>
    internal void Resume(JobWaitKind? only = null)
    {
        lock (_lock)
            if (only is null || _current.Wait?.Kind == only)
                _current = _current with { Wait = null };
    }

    private void Measure(long bytes) => _rate = IsStalled ? new ProgressRate(NowMs) : _rate.Add(bytes, NowMs, WindowMs);
}
