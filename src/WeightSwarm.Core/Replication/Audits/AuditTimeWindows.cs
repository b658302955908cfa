using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Groups routine disk reads into time windows, so that hard disks can spin down in between. Each audit period has
/// three windows, simultaneous on all nodes and numbered from the Unix epoch. Every node follows a cycle (round) of
/// three windows, and its id determines which comes first. In the first, the node scrubs its data and its primary
/// auditors challenge it to prove that it stores its replicas. Backup auditors use the other two.
/// </summary>
public static class AuditTimeWindows
{
    /// <summary>Number of time windows in each audit period: one for each node assigned to audit a replica.</summary>
    internal const int PerPeriod = AuditSchedule.PerCopy;

    /// <summary>
    /// Returns when a node's current audit cycle started, in Unix milliseconds. A cycle consists of three time windows
    /// in which other nodes check that node's replicas.
    /// </summary>
    public static long GetRoundStartMs(NodeId holder, long unixMs, TimingProfile timings)
    {
        var window = GetWindow(unixMs, timings);
        return GetStartMs(window - GetPlaceInRound(holder, window), timings);
    }

    /// <summary>
    /// Returns the sequence number of the latest time window for replica audits that started at or before the given
    /// time.
    /// </summary>
    internal static long GetWindow(long unixMs, TimingProfile timings) =>
        (unixMs * PerPeriod + PerPeriod - 1) / timings.AuditMs;

    /// <summary>Returns when the given time window for routine replica audits starts, in Unix milliseconds.</summary>
    internal static long GetStartMs(long window, TimingProfile timings) => window * timings.AuditMs / PerPeriod;

    /// <summary>
    /// Returns the position, 0 to 2, of a time window in the given node's audit cycle. A cycle has three windows, and
    /// the node's id determines which comes first.
    /// </summary>
    internal static int GetPlaceInRound(NodeId holder, long window) =>
        (int)((window + PerPeriod - (long)(RendezvousHashing.ComputeNodeDigest(holder) % PerPeriod)) % PerPeriod);

    /// <summary>
    /// Returns the length of the time window for auditing a node's replicas, in milliseconds. With daily audits, it is
    /// half a second per stored model slice, but at least 30 minutes and at most three hours.
    /// </summary>
    internal static long GetLengthMs(long slices, TimingProfile timings) =>
        Math.Max(timings.AuditMs / 48, Math.Min(slices, timings.AuditMs / 8 / GetTurnGapMs(timings)) *
            GetTurnGapMs(timings));

    /// <summary>
    /// Returns the minimum time between two routine storage audits that one node sends to the same peer, in
    /// milliseconds.
    /// </summary>
    internal static long GetTurnGapMs(TimingProfile timings) => Math.Max(1, timings.PlanMs / 120);
}
