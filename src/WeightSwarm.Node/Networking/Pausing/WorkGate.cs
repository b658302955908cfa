namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>
/// The one place that says whether work may move now: whether weights may be sent, fetched, or read for a check. It
/// says nothing of the gossip of the network, which goes on, so that nobody takes this node for gone. May be used from
/// any thread.
/// </summary>
internal sealed class WorkGate : IDisposable
{
    private readonly Lock _lock = new();
    private readonly IPauseSource[] _sources;
    private volatile PauseReason[] _reasons = [];
    private TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenSource _moving = new();

    /// <summary>With the reasons as they stand now.</summary>
    public WorkGate(IEnumerable<IPauseSource> sources)
    {
        _sources = [.. sources];
        _open.SetResult();
        Look();
    }

    /// <summary>Every reason to rest; none: work may move.</summary>
    public IReadOnlyList<PauseReason> Reasons => _reasons;

    /// <summary>Nothing may move.</summary>
    public bool IsPaused => _reasons.Length > 0;

    /// <summary>Cancelled when the next pause begins; already, while there is one.</summary>
    public CancellationToken Moving
    {
        get
        {
            lock (_lock) return _moving.Token;
        }
    }

    /// <summary>Returns when work may move.</summary>
    public Task OpenAsync(CancellationToken cancellation)
    {
        lock (_lock) return _open.Task.WaitAsync(cancellation);
    }

    /// <summary>Asks for the reasons anew.</summary>
    public void Look()
    {
        PauseReason[] reasons = [.. _sources.Select(source => source.Look()).OfType<PauseReason>()];
        CancellationTokenSource stopped;
        lock (_lock)
        {
            var (was, now) = (IsPaused, reasons.Length > 0);
            _reasons = reasons;
            if (was == now) return;
            stopped = _moving;
            if (now) _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            else
            {
                _moving = new CancellationTokenSource();
                _open.SetResult();
            }
        }
        // Not under the lock: whoever is stopped by it may ask something here.
        stopped.Cancel();
    }

    /// <inheritdoc/>
    public void Dispose() => _moving.Dispose();
}
