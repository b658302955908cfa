using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Computes the time windows for routine audits and scrubs, so that hard disks can spin down in between. Each audit
/// period has three, simultaneous on all nodes and numbered from the Unix epoch. A node's audit round is three
/// consecutive windows, starting at an offset derived from its id. In the first, the node scrubs its data and is
/// audited by its primary auditors. Backup auditors use the other two.
/// </summary>
public static class AuditTimeWindows
{
    /// <summary>Number of windows per audit period: one for each auditor of a replica.</summary>
    internal const int PerPeriod = AuditSchedule.PerCopy;

    /// <summary>Returns when the node's current round of three audit windows started, in Unix milliseconds.</summary>
    public static long GetRoundStartMs(NodeId holder, long unixMs, TimingProfile timings)
    {
        var window = GetWindow(unixMs, timings);
        return GetStartMs(window - GetPlaceInRound(holder, window), timings);
    }

    /// <summary>Returns the number of the last window that opened at or before a time.</summary>
    internal static long GetWindow(long unixMs, TimingProfile timings) =>
        (unixMs * PerPeriod + PerPeriod - 1) / timings.AuditMs;

    /// <summary>Returns when a window opens, in Unix milliseconds.</summary>
    internal static long GetStartMs(long window, TimingProfile timings) => window * timings.AuditMs / PerPeriod;

    /// <summary>Returns an audit window's index, 0 to 2, in the given node's round of three windows.</summary>
    internal static int GetPlaceInRound(NodeId holder, long window) =>
        (int)((window + PerPeriod - (long)(RendezvousHashing.ComputeNodeDigest(holder) % PerPeriod)) % PerPeriod);

    /// <summary>
    /// Returns how long a window stays open for a holder of the given number of slices, in milliseconds: half a second
    /// per slice, but between 30 minutes and three hours if the audit period is a day.
    /// </summary>
    internal static long GetLengthMs(long slices, TimingProfile timings) =>
        Math.Max(timings.AuditMs / 48, Math.Min(slices, timings.AuditMs / 8 / GetTurnGapMs(timings)) *
            GetTurnGapMs(timings));

    /// <summary>Returns the minimum time between one auditor's routine challenges to a holder, in ms.</summary>
    internal static long GetTurnGapMs(TimingProfile timings) => Math.Max(1, timings.PlanMs / 120);
}
