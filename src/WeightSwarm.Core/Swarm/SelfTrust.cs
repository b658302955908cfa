using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Decides whether this node can trust its own view. It cannot just after a start or a sleep, or when degraded.
/// </summary>
internal sealed class SelfTrust(RecordSet records, ClockWatch clocks, Watch watch, Instant start)
{
    private readonly LocalHealth _health = new();

    /// <summary>
    /// Whether startup recovery has finished: every replica from earlier runs was found or abandoned.
    /// </summary>
    public bool HasTakenUp { get; set; }

    /// <summary>Whether too few peers are heard. Any incoming frame may change this.</summary>
    public bool IsDeaf => _health.IsDeaf;

    /// <summary>
    /// End (monotonic) of the quiet period, during which this node reports no peer as down. One follows the start and
    /// each jump of the wall clock, as after a sleep.
    /// </summary>
    public long QuietUntilMs =>
        Math.Max(start.MonotonicMs, clocks.JumpedMs ?? start.MonotonicMs) + Pace.StartupQuietMs;

    private Pace Pace => records.Pace;

    public bool IsQuiet(Instant now) => now.MonotonicMs < QuietUntilMs;

    /// <summary>
    /// Whether startup recovery or the quiet period is still running. Earlier holdings are not retracted yet.
    /// </summary>
    public bool TakesUp(Instant now) => !HasTakenUp || IsQuiet(now);

    /// <summary>Returns the local health score, from 0 (healthy) to 8.</summary>
    public int HealthAt(Instant now) => _health.At(now, Pace);

    public bool IsSick(Instant now) => HealthAt(now) >= LocalHealth.Sick;

    /// <summary>Explains why this node is degraded, or returns null if it is not.</summary>
    public string? WhySick(Instant now) => !IsSick(now) ? null
        : $"this node is degraded (local health score {HealthAt(now)} of 8) because {_health.Reason}: it reports no " +
            $"peer as offline, accepts no new parts and releases none";

    /// <summary>Explains why the wall clock is suspect, or returns null if it is not.</summary>
    public string? WhyClockSuspect(Instant now) => clocks.WhySuspect(now, Pace);

    /// <summary>Records that the node's event loop ran late.</summary>
    public void Lagged(long byMs, Instant now) => _health.Lagged(byMs, now, Pace);

    /// <summary>Updates local health from the share of monitored nodes that are heard.</summary>
    public void Listen(Instant now)
    {
        var (reached, watched) = watch.Reach(now, Pace);
        _health.Heard(reached, watched, now, Pace);
    }

    /// <summary>
    /// Returns when (monotonic) the health score next changes by itself, or now if the liveness timeouts do not reflect
    /// the current score yet.
    /// </summary>
    public long NextDueMs(Instant now) =>
        watch.Health == HealthAt(now) ? _health.NextDueMs(now, Pace) : now.MonotonicMs;
}
