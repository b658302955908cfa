using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>
/// Checks whether this node's models can still be downloaded from their origins, and gossips the results.
/// </summary>
internal sealed partial class OriginMonitor(
    SwarmHandle swarm, OriginProbe probe, OriginSuspects suspects, LiveSettings settings, WorkPauseGate gate,
    Clock clock, ILogger<OriginMonitor> log) : PeriodicLoop(clock)
{
    private readonly OriginCheckScheduler _schedule = new();
    private bool _isRestored;

    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    // The rate limit allows no early run.
    protected override Task WaitAsync(CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromMilliseconds(IntervalMs), Clock.Time, stopping);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (!settings.Latest.Get<bool>(SettingTable.WatchOrigins) || await swarm.GetViewAsync(stopping) is not { } view)
            return;
        if (!_isRestored)
            _schedule.Restore(await swarm.QueryAsync(core => core?.ListRecords(core.Self) ?? [], stopping), Clock.Now);
        _isRestored = true;
        var timings = view.Policy.Timings;
        var tasks = _schedule.TakeTasks(view, Clock.Now, suspects.List());
        // A slow server must not delay the renewals. The checks that it displaces are due again in an hour.
        var endMs = Clock.Now.MonotonicMs + timings.PlanMs;
        foreach (var task in tasks.OrderBy(task => task.IsCheck))
        {
            var finding = task.Own;
            if (task.IsCheck && !gate.IsPaused && Clock.Now.MonotonicMs < endMs
                && await probe.ProbeAsync(task, timings, stopping) is { } result)
                finding = _schedule.OnChecked(task, result.State, result.Detail, timings, Clock.Now);
            if (finding is not null) Publish(task, finding);
        }
    }

    private void Publish(OriginCheckTask task, OriginCheckResult finding)
    {
        var entry = task.Model.Entry;
        if (finding.State != (task.Own?.State ?? OriginStatus.There))
            LogChanged(entry.Model, task.Place.Files.Host, finding.State, finding.Detail);
        swarm.Post(new CoreInput.OriginChecked(entry.ModelId, finding));
    }

    [LoggerMessage(2500, LogLevel.Information, "{Model} at its origin {Host}: {State} {Detail}")]
    private partial void LogChanged(string model, string host, OriginStatus state, string detail);
}
