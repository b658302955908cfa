using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Computes the windows in which routine reads happen, so that hard disks can sleep in between. Three windows open per
/// audit period, at the same times on all nodes, and are numbered from the Unix epoch. A holder's id selects the one
/// that starts its round: its first auditors take their turns and it scrubs. The other two serve the backup auditors.
/// </summary>
public static class AuditWindows
{
    /// <summary>Number of windows per audit period: one for each auditor of a replica.</summary>
    internal const int PerPeriod = AuditSchedule.PerCopy;

    /// <summary>Returns the latest start of a holder's round at or before a time, in Unix milliseconds.</summary>
    public static long GetRoundStartMs(NodeId holder, long unixMs, Timings timings)
    {
        var window = GetWindow(unixMs, timings);
        return GetStartMs(window - GetPlaceInRound(holder, window), timings);
    }

    /// <summary>Returns the number of the last window that opened at or before a time.</summary>
    internal static long GetWindow(long unixMs, Timings timings) =>
        (unixMs * PerPeriod + PerPeriod - 1) / timings.AuditMs;

    /// <summary>Returns when a window opens, in Unix milliseconds.</summary>
    internal static long GetStartMs(long window, Timings timings) => window * timings.AuditMs / PerPeriod;

    /// <summary>Returns a window's place in a holder's round, 0 to 2.</summary>
    internal static int GetPlaceInRound(NodeId holder, long window) =>
        (int)((window + PerPeriod - (long)(RendezvousHashing.ComputeNodeDigest(holder) % PerPeriod)) % PerPeriod);

    /// <summary>
    /// Returns how long a window stays open for a holder of the given number of slices, in milliseconds: half a second
    /// per slice, but between 30 minutes and three hours if the audit period is a day.
    /// </summary>
    internal static long GetLengthMs(long slices, Timings timings) =>
        Math.Max(timings.AuditMs / 48, Math.Min(slices, timings.AuditMs / 8 / GetTurnGapMs(timings)) *
            GetTurnGapMs(timings));

    /// <summary>Returns the minimum time between one auditor's routine challenges to a holder, in ms.</summary>
    internal static long GetTurnGapMs(Timings timings) => Math.Max(1, timings.PlanMs / 120);
}
