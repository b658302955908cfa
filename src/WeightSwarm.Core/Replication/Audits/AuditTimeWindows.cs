using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Groups routine disk reads into audit windows, so that hard disks can spin down in between. Each audit period has
/// three windows, which start at the same time on all nodes and are numbered from the Unix epoch. <para>A node's audit
/// cycle (round) is three consecutive windows, starting with one that its id selects. In that window the node scrubs
/// its data and its primary auditors challenge it. Backup auditors use the other two.</para>
/// </summary>
public static class AuditTimeWindows
{
    /// <summary>Number of audit windows per audit period: one for each of a replica's auditors.</summary>
    internal const int PerPeriod = AuditSchedule.PerCopy;

    /// <summary>Returns when a node's current audit cycle started, in Unix milliseconds.</summary>
    public static long GetRoundStartMs(NodeId holder, long unixMs, TimingProfile timings)
    {
        var window = GetWindow(unixMs, timings);
        return GetStartMs(window - GetPlaceInRound(holder, window), timings);
    }

    /// <summary>Returns the number of the latest audit window to start at or before the given time.</summary>
    internal static long GetWindow(long unixMs, TimingProfile timings) =>
        (unixMs * PerPeriod + PerPeriod - 1) / timings.AuditMs;

    /// <summary>Returns when an audit window starts, in Unix milliseconds.</summary>
    internal static long GetStartMs(long window, TimingProfile timings) => window * timings.AuditMs / PerPeriod;

    /// <summary>Returns whether a window is the first (0), second (1) or third (2) of a node's audit cycle.</summary>
    internal static int GetPlaceInRound(NodeId holder, long window) =>
        (int)((window + PerPeriod - (long)(RendezvousHashing.ComputeNodeDigest(holder) % PerPeriod)) % PerPeriod);

    /// <summary>
    /// Returns the length of the time window for auditing a node's replicas, in milliseconds. With daily audits, it is
    /// half a second per stored model slice, but at least 30 minutes and at most three hours.
    /// </summary>
    internal static long GetLengthMs(long slices, TimingProfile timings) =>
        Math.Max(timings.AuditMs / 48, Math.Min(slices, timings.AuditMs / 8 / GetRoutineGapMs(timings)) *
            GetRoutineGapMs(timings));

    /// <summary>Returns the minimum time between two routine audits of the same peer by this node.</summary>
    internal static long GetRoutineGapMs(TimingProfile timings) => Math.Max(1, timings.PlanMs / 120);
}
