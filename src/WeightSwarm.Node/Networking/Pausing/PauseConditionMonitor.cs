using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Polls the pause conditions, and pauses or resumes BitTorrent accordingly.</summary>
public sealed partial class PauseConditionMonitor(
    WorkPauseGate gate, TorrentEngineHost host, MonthlyTrafficCounter traffic, Clock clock,
    ILogger<PauseConditionMonitor> log)
    : PeriodicLoop(clock)
{
    private readonly AsyncLock _applyLock = new();
    private readonly WakeSignal _capReached = new();
    private bool _isPaused;

    // A node that starts paused has not served since its last run.
    private bool _isAnnouncedAsPaused = gate.IsPaused;

    /// <summary>Checks the pause conditions now; BitTorrent has been paused or resumed on return.</summary>
    public async Task ApplyAsync(CancellationToken cancellation)
    {
        using var locked = await _applyLock.EnterAsync(cancellation);
        gate.Refresh();
        if (gate.IsPaused != _isPaused) await ApplyToEngineAsync(cancellation);
        if (gate.IsPaused == _isAnnouncedAsPaused) return;
        _isAnnouncedAsPaused = gate.IsPaused;
        gate.AnnounceChange();
    }

    private async Task ApplyToEngineAsync(CancellationToken cancellation)
    {
        var reasons = gate.Reasons;
        await host.Engine.SetPausedAsync(reasons.Count > 0, cancellation);
        _isPaused = reasons.Count > 0;
        if (_isPaused) LogPaused(string.Join("; ", reasons.Select(reason => reason.Description)));
        else LogResumed();
    }

    /// <inheritdoc/>
    protected override long IntervalMs => 2_000;

    /// <inheritdoc/>
    // On a fast line, waiting for the next poll would overshoot the monthly cap by hundreds of megabytes.
    protected override void OnStarting() => traffic.CapReached += _capReached.Set;

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping) => ApplyAsync(stopping);

    /// <inheritdoc/>
    protected override Task WaitAsync(CancellationToken stopping) => _capReached.WaitAsync(base.WaitAsync(stopping));

    [LoggerMessage(2110, LogLevel.Information, "Paused: {Reasons}")]
    private partial void LogPaused(string reasons);

    [LoggerMessage(2111, LogLevel.Information, "Resumed")]
    private partial void LogResumed();
}
