using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Whether this node may believe what it sees: it may have just started, or slept, or be too slow.</summary>
internal sealed class SelfTrust(RecordSet records, ClockWatch clocks, Watch watch, Instant start)
{
    private readonly LocalHealth _health = new();

    /// <summary>What earlier runs held has all been found again, or given up.</summary>
    public bool HasTakenUp { get; set; }

    /// <summary>It hears too few: whatever it hears next may change that.</summary>
    public bool IsDeaf => _health.IsDeaf;

    /// <summary>
    /// Until when (monotonic) this node judges nobody: for a while after its start, and after its wall clock went on
    /// without it, as it does when a machine sleeps.
    /// </summary>
    public long QuietUntilMs =>
        Math.Max(start.MonotonicMs, clocks.JumpedMs ?? start.MonotonicMs) + Pace.StartupQuietMs;

    private Pace Pace => records.Pace;

    public bool IsQuiet(Instant now) => now.MonotonicMs < QuietUntilMs;

    /// <summary>What earlier runs held is still being looked for: of that nothing is taken back yet.</summary>
    public bool TakesUp(Instant now) => !HasTakenUp || IsQuiet(now);

    /// <summary>Local health, 0 (well) to 8.</summary>
    public int HealthAt(Instant now) => _health.At(now, Pace);

    public bool IsSick(Instant now) => HealthAt(now) >= LocalHealth.Sick;

    /// <summary>Why this node doubts itself, in words; null while it does not.</summary>
    public string? WhySick(Instant now) => !IsSick(now) ? null
        : $"local health is {HealthAt(now)} of 8, for {_health.Reason}: " +
            "it accuses nobody, takes nothing and gives nothing up";

    /// <summary>Why the wall clock is suspect, in words; null while it is not.</summary>
    public string? WhyClockSuspect(Instant now) => clocks.WhySuspect(now, Pace);

    /// <summary>The loop that drives this node was so late.</summary>
    public void Lagged(long byMs, Instant now) => _health.Lagged(byMs, now, Pace);

    /// <summary>Counts how many it hears of those that it ought to hear.</summary>
    public void Listen(Instant now)
    {
        var (reached, watched) = watch.Reach(now, Pace);
        _health.Heard(reached, watched, now, Pace);
    }

    /// <summary>When (monotonic) its health changes next by itself; now when its patience with others does not fit its
    /// health.</summary>
    public long NextDueMs(Instant now) =>
        watch.Health == HealthAt(now) ? _health.NextDueMs(now, Pace) : now.MonotonicMs;
}
