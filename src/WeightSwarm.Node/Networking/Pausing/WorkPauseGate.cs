namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>
/// Decides whether weights may currently be uploaded, downloaded or read for verification. Gossip is not affected, so
/// that peers can tell a paused node from one that is gone. Thread-safe.
/// </summary>
public sealed class WorkPauseGate : IDisposable
{
    private readonly Lock _lock = new();
    private readonly IPauseCondition[] _conditions;
    private volatile PauseReason[] _reasons = [];
    private TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenSource _pauseSource = new();

    /// <summary>Creates the gate, closed if a condition already holds.</summary>
    public WorkPauseGate(IEnumerable<IPauseCondition> conditions)
    {
        _conditions = [.. conditions];
        _open.SetResult();
        Fetches = new WorkPauseGate();
        Refresh();
    }

    private WorkPauseGate()
    {
        _conditions = [];
        _open.SetResult();
        Fetches = this;
    }

    /// <summary>Raised once the start or the end of a pause has taken effect.</summary>
    internal event Action? Changed;

    /// <summary>The gate for storing new data. It also closes for conditions that let the node keep serving.</summary>
    public WorkPauseGate Fetches { get; }

    /// <summary>All current reasons to pause; empty if work may proceed.</summary>
    public IReadOnlyList<PauseReason> Reasons => _reasons;

    /// <summary>Whether any condition pauses the node.</summary>
    public bool IsPaused => _reasons.Length > 0;

    /// <summary>A token that is cancelled when a pause starts, and is already cancelled during one.</summary>
    public CancellationToken PauseToken
    {
        get
        {
            lock (_lock) return _pauseSource.Token;
        }
    }

    /// <summary>Completes once no pause is in effect.</summary>
    public Task WaitUntilOpenAsync(CancellationToken cancellation)
    {
        lock (_lock) return _open.Task.WaitAsync(cancellation);
    }

    /// <summary>Re-checks the pause conditions, and pauses or resumes work accordingly.</summary>
    internal void Refresh()
    {
        var found = _conditions.ToLookup(condition => condition.PausesOnlyFetches, condition => condition.Check());
        SetReasons([.. found[false].OfType<PauseReason>()]);
        Fetches.SetReasons([.. _reasons, .. found[true].OfType<PauseReason>()]);
    }

    /// <summary>Raises <see cref="Changed"/>. Call it last, so that a failing handler cannot delay a pause.</summary>
    internal void AnnounceChange() => Changed?.Invoke();

    private void SetReasons(PauseReason[] reasons)
    {
        CancellationTokenSource stopped;
        lock (_lock)
        {
            var (wasPaused, now) = (IsPaused, reasons.Length > 0);
            _reasons = reasons;
            if (wasPaused == now) return;
            stopped = _pauseSource;
            if (now) _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            else
            {
                _pauseSource = new CancellationTokenSource();
                _open.SetResult();
            }
        }
        // Cancel outside the lock, because callbacks may call back into this class.
        stopped.Cancel();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pauseSource.Dispose();
        Fetches._pauseSource.Dispose();
    }
}
