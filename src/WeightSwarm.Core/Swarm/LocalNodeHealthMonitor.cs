using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Decides whether this node can trust its view of the network. The view is unreliable just after startup or system
/// sleep, and while the node is too slow or hears from too few peers (see <see cref="LocalNodeHealthScore"/>).
/// </summary>
internal sealed class LocalNodeHealthMonitor(
    GossipRecordSet records, ClockMonitor clocks, FailureDetector detector, LivenessState liveness)
{
    private readonly LocalNodeHealthScore _health = new();

    /// <summary>
    /// Whether startup has finished checking the replicas stored before the restart, so that each is either found or
    /// treated as lost. From then on, a holding of an earlier run is replaced as soon as it is seen.
    /// </summary>
    public bool HasRecovered { get; set; }

    /// <inheritdoc cref="LocalNodeHealthScore.IsIsolated"/>
    public bool IsIsolated => _health.IsIsolated;

    /// <summary>
    /// Monotonic end time of the quiet period, during which this node reports no peer as down. A quiet period follows
    /// startup, system sleep and each jump of the wall clock.
    /// </summary>
    public long QuietUntilMs => AwakeSinceMs + Timings.StartupQuietMs;

    /// <summary>Monotonic time of the last start, wake-up or jump of the wall clock.</summary>
    public long AwakeSinceMs => Math.Max(liveness.AwakeSinceMs, clocks.JumpedMs ?? long.MinValue);

    private TimingProfile Timings => records.Timings;

    public bool IsQuiet(Instant now) => now.MonotonicMs < QuietUntilMs;

    /// <summary>
    /// Whether this node is still looking for its replicas on disk, or is still in the waiting period that follows
    /// startup. Meanwhile it releases no replica.
    /// </summary>
    public bool IsRecovering(Instant now) => !HasRecovered || IsQuiet(now);

    /// <summary>Returns the local health score, from 0 (healthy) to 8.</summary>
    public int GetHealth(Instant now) => _health.GetScore(now, Timings);

    public bool IsDegraded(Instant now) => GetHealth(now) >= LocalNodeHealthScore.DegradedScore;

    public string? ExplainDegraded(Instant now) => !IsDegraded(now) ? null
        : $"this node is degraded (level {GetHealth(now)} of 8) because {_health.Reason}; until it recovers, it " +
            "does not fetch or delete parts, or report other nodes as offline";

    /// <summary>Explains why the wall clock may be wrong, or returns null if there is no sign of that.</summary>
    public string? ExplainClockSuspect(Instant now) => clocks.GetSuspectReason(now, Timings);

    public void OnLagged(CoreInput.EventLoopLagged lag, Instant now)
    {
        if (lag.IsSleep) liveness.OnWokenUp(now.MonotonicMs, wasLong: lag.Ms > Timings.NightMs);
        else _health.OnLag(lag.Ms, now, Timings);
    }

    /// <summary>Updates the local health score from the share of monitored nodes that are responding.</summary>
    public void UpdateReach(Instant now)
    {
        var (reached, watched) = detector.CountResponding(now, Timings);
        _health.UpdateResponding(reached, watched, now, Timings);
    }

    /// <summary>
    /// Returns the monotonic time at which this monitor next needs updating, because the passage of time changes the
    /// health score. Returns now if the peer timeouts have not been adjusted to the current score yet.
    /// </summary>
    public long GetNextDueMs(Instant now) =>
        detector.Health == GetHealth(now) ? _health.GetNextDueMs(now, Timings) : now.MonotonicMs;
}
