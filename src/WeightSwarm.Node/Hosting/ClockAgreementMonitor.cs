using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Periodically tells the <see cref="JumpResistantClock"/> whether peers agree with this node's system time, so that
/// a wrong clock cannot cause early deletions. Also records when the machine was off or asleep.
/// </summary>
internal sealed partial class ClockAgreementMonitor(
    NodeStore store, SwarmHandle swarm, NetworkMembershipService network, Clock clock,
    ILogger<ClockAgreementMonitor> log)
    : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            var (timings, confirmedMs) = await swarm.QueryAsync(
                core => (core?.Charter?.Policy.Timings, core is { IsCaughtUp: true } ? core.Now.UnixMs : (long?)null),
                stopping);
            var usualMs = store.Absences.UsualMs;
            try
            {
                store.Absences.Observe(clock.Now.UnixMs);
                store.Deadlines.Update(confirmedMs);
            }
            catch (NodeStoreException e) when (e is not DatabaseCorruptException)
            {
                LogNotSaved(e.Message);
            }
            if (store.Absences.UsualMs != usualMs) network.RefreshDescription();
            await Task.Delay(TimeSpan.FromMilliseconds((timings ?? TimingProfile.Drill).PlanMs), clock.Time, stopping);
        }
    }

    [LoggerMessage(2103, LogLevel.Warning, "Could not save the countdowns of scheduled deletions: {Problem}")]
    private partial void LogNotSaved(string problem);
}
