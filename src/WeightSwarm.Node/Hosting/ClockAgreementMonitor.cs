using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Periodically tells the <see cref="JumpResistantClock"/> whether peers agree with this node's system time, so that
/// a wrong clock cannot cause early deletions. Also records when the machine was off or asleep.
/// </summary>
internal sealed partial class ClockAgreementMonitor(
    NodeStore store, SwarmHandle swarm, NodeDescriptionPublisher description, Clock clock,
    ILogger<ClockAgreementMonitor> log)
    : PeriodicLoop(clock)
{
    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        var usualMs = store.Absences.UsualMs;
        try
        {
            store.Absences.Observe(Clock.Now.UnixMs);
            store.Deadlines.Update(snapshot is { IsCaughtUp: true } ? snapshot.Now.UnixMs : null);
        }
        catch (NodeStoreException e) when (e is not DatabaseCorruptException)
        {
            LogNotSaved(e.Message);
        }
        if (store.Absences.UsualMs != usualMs) description.Refresh();
    }

    [LoggerMessage(2103, LogLevel.Warning, "Could not save the countdowns of scheduled deletions: {Problem}")]
    private partial void LogNotSaved(string problem);
}
