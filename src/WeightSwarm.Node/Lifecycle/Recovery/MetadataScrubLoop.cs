using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Scrubs the local models' files in the state folder, while <see cref="RecoveryMetadataUpdateLoop"/> scrubs those on
/// the donated disks. What neither place has is left to the loops that fetch from peers, which have budgets.
/// </summary>
internal sealed class MetadataScrubLoop(StateFileRepairer repairer, SwarmHandle swarm, Clock clock)
    : PeriodicLoop(clock)
{
    private long? _lastPass;

    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    protected override bool WaitsFirst => true;

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        var pass = MetadataScrubSchedule.GetPass(Clock.Now.MonotonicMs, swarm.Timings);
        if (pass == _lastPass) return Task.CompletedTask;
        repairer.Scrub(pass, stopping);
        _lastPass = pass;
        return Task.CompletedTask;
    }
}
