using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>
/// Checks whether this node's models can still be downloaded from their origins, and gossips the results. Sends at most
/// one result per <c>PlanMs</c> (a minute), the rate at which some daemon versions forward them.
/// </summary>
internal sealed partial class OriginMonitor(
    SwarmHandle swarm, OriginProbe probe, LiveSettings settings, WorkPauseGate gate, Clock clock,
    ILogger<OriginMonitor> log) : PeriodicLoop(clock)
{
    private readonly OriginCheckScheduler _schedule = new();

    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    // The rate limit allows no early run.
    protected override Task WaitAsync(CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromMilliseconds(IntervalMs), Clock.Time, stopping);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (!settings.Latest.Get<bool>(SettingTable.WatchOrigins) || await swarm.GetViewAsync(stopping) is not { } view
            || _schedule.TakeNextTask(view, Clock.Now) is not { } task) return;
        var (entry, finding) = (task.Model.Entry, task.Own);
        if (task.IsCheck && !gate.IsPaused
            && await probe.ProbeAsync(task, view.Policy.Timings, stopping) is { } result)
            finding = _schedule.OnChecked(task, result.State, result.Detail, view.Policy.Timings, Clock.Now);
        if (finding is null) return;
        if (finding.State != (task.Own?.State ?? OriginStatus.There))
            LogChanged(entry.Model, task.Place.Files.Host, finding.State, finding.Detail);
        swarm.Post(new CoreInput.OriginChecked(entry.ModelId, finding));
    }

    [LoggerMessage(2500, LogLevel.Information, "{Model} at its origin {Host}: {State} {Detail}")]
    private partial void LogChanged(string model, string host, OriginStatus state, string detail);
}
