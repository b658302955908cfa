using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Periodically tells the <see cref="JumpResistantClock"/> whether peers agree with this node's system time, so that
/// a wrong clock cannot cause early deletions. Also records when the node was away.
/// </summary>
internal sealed class ClockAgreementMonitor(
    NodeStore store, SwarmHandle swarm, NodeDescriptionPublisher description, Clock clock)
    : PeriodicLoop(clock)
{
    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        description.RecordUptime();
        store.Deadlines.Update(snapshot is { IsCaughtUp: true } ? snapshot.Now.UnixMs : null);
    }
}
