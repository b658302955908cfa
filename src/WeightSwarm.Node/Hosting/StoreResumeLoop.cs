using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>Saves a database that runs in memory as soon as its disk can be written. Sleeps at other times.</summary>
internal sealed partial class StoreResumeLoop(NodeStore store, Clock clock, ILogger<StoreResumeLoop> log)
    : PeriodicLoop(clock)
{
    private bool _hasLogged;

    protected override long IntervalMs => 2_000;

    protected override Task WaitAsync(CancellationToken stopping) =>
        store.Writability.IsWritable ? store.Writability.Lost.WaitAsync(stopping) : base.WaitAsync(stopping);

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        if (store.Writability.Fault is not { } fault) return Task.CompletedTask;
        if (!_hasLogged) LogUnwritable(fault.Cause);
        _hasLogged = true;
        if (!store.Writability.TryResume()) return Task.CompletedTask;
        _hasLogged = false;
        LogResumed();
        return Task.CompletedTask;
    }

    [LoggerMessage(2105, LogLevel.Warning, "Still serving, but fetching and erasing nothing: {Cause}")]
    private partial void LogUnwritable(string cause);

    [LoggerMessage(2106, LogLevel.Information, "The state folder can be written again, and the database is saved")]
    private partial void LogResumed();
}
