using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Gossip;

/// <summary>Helpers for periodic work. A last-run time of <see cref="long.MinValue"/> means never.</summary>
internal static class PeriodicSchedule
{
    /// <summary>Whether the interval has passed since the last run, on the monotonic clock.</summary>
    public static bool IsDue(long lastMs, long intervalMs, Instant now) =>
        lastMs == long.MinValue || now.MonotonicMs - lastMs >= intervalMs;

    /// <summary>Returns the time of the next run, which is due immediately if there has been none.</summary>
    public static long GetNextDueMs(long lastMs, long waitMs) =>
        lastMs == long.MinValue ? long.MinValue : lastMs + waitMs;
}
