using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Polls the pause conditions, and pauses or resumes BitTorrent accordingly.</summary>
internal sealed partial class TransferPauseLoop(
    WorkPauseGate gate, TorrentEngineHost engine, Clock clock, BackgroundFailureHandler failure,
    ILogger<TransferPauseLoop> log)
    : BackgroundLoop(failure)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _applyLock = new(1, 1);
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

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, clock.Time);
        do await ApplyAsync(stopping);
        while (await timer.WaitForNextTickAsync(stopping));
    }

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
