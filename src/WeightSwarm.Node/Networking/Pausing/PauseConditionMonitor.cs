using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Polls the pause conditions, and pauses or resumes BitTorrent accordingly.</summary>
internal sealed partial class PauseConditionMonitor(
    WorkPauseGate gate, TorrentEngineHost engine, MonthlyTrafficCounter traffic, Clock clock,
    ILogger<PauseConditionMonitor> log)
    : PeriodicLoop(clock)
{
    private readonly SemaphoreSlim _applyLock = new(1, 1);
    private volatile TaskCompletionSource _capReached = new();
    private bool _isPaused;

    /// <summary>Checks the pause conditions now; BitTorrent has been paused or resumed on return.</summary>
    public async Task ApplyAsync(CancellationToken cancellation)
    {
        await _applyLock.WaitAsync(cancellation);
        try
        {
            gate.Refresh();
            if (gate.IsPaused == _isPaused) return;
            var reasons = gate.Reasons;
            await engine.Engine.SetPausedAsync(reasons.Count > 0, cancellation);
            _isPaused = reasons.Count > 0;
            if (_isPaused) LogPaused(string.Join("; ", reasons.Select(reason => reason.Description)));
            else LogResumed();
        }
        finally
        {
            _applyLock.Release();
        }
    }

    protected override long IntervalMs => 2_000;

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        // On a fast line, waiting for the next poll would overshoot the monthly cap by hundreds of megabytes.
        _capReached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        traffic.CapReached += Wake;
        return ApplyAsync(stopping);
    }

    protected override async Task WaitAsync(CancellationToken stopping)
    {
        await Task.WhenAny(_capReached.Task, base.WaitAsync(stopping));
        traffic.CapReached -= Wake;
    }

    private void Wake() => _capReached.TrySetResult();

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing) _applyLock.Dispose();
    }

    [LoggerMessage(2110, LogLevel.Information, "Paused: {Reasons}")]
    private partial void LogPaused(string reasons);

    [LoggerMessage(2111, LogLevel.Information, "Resumed")]
    private partial void LogResumed();
}
