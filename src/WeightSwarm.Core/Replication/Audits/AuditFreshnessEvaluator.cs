using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// A replica's audit status. <c>Own</c> and <c>Audited</c> count as verified, and all other values as unaudited.
/// </summary>
public enum ReplicaAuditStatus
{
    /// <summary>The replica is local. This node has hashed every piece and scrubs them periodically.</summary>
    Own,
    /// <summary>The replica passed an audit within the last two audit periods.</summary>
    Audited,
    /// <summary>The replica has passed audits, but none within the last two audit periods.</summary>
    Stale,
    /// <summary>This node knows of no audit of the replica.</summary>
    None,
    /// <summary>
    /// The replica has no known audit, and no node can audit it yet: all nodes outside its failure domain joined too
    /// recently.
    /// </summary>
    NoAuditor,
    /// <summary>The replica is on a local volume that is unavailable.</summary>
    Away,
    /// <summary>The replica failed this node's audit: its node sent wrong data or denied storing it.</summary>
    Failed,
}

/// <summary>
/// Determines which replicas were audited recently, either by this node or by an assigned auditor. Reports from
/// unassigned nodes are ignored. The result schedules audits and is shown to users; <see cref="HolderAuditor"/> decides
/// what counts. <paramref name="findReport"/> returns another node's audit report, or null.
/// </summary>
public sealed class AuditFreshnessEvaluator(
    SwarmView view, Func<ReplicaKey, ReplicaAuditHistory> getHistory, Func<NodeId, Record?> findReport, Instant now)
{
    // A pass within the last two periods belongs to a round that started less than three periods ago.
    private const int EpochsBack = 3;
    private const int MaxNodesToScan = 16;

    private readonly AuditSchedule _schedule = new(view, now);

    // With few nodes, reading all their reports is cheaper than finding a replica's auditors.
    private readonly Lazy<Record[]?> _allReports = new(() =>
        view.Nodes.Count > MaxNodesToScan ? null : [.. view.Nodes.Keys.Select(findReport).OfType<Record>()]);

    private PlannerNodeTable Nodes => field ??= new PlannerNodeTable(view, now);

    /// <summary>Returns a replica's audit status.</summary>
    public ReplicaAuditStatus GetAuditStatus(ReplicaKey copy)
    {
        if (copy.Holder == view.Self) return IsAway(copy) ? ReplicaAuditStatus.Away : ReplicaAuditStatus.Own;
        if (!getHistory(copy).HasCredit) return ReplicaAuditStatus.Failed;
        var oldestMs = now.UnixMs - AuditReportCodec.GetFreshMs(view.Policy.Timings);
        var (passedMs, auditors, _) = FindLastPass(copy, oldestMs);
        return passedMs > oldestMs ? ReplicaAuditStatus.Audited
            : passedMs > 0 ? ReplicaAuditStatus.Stale
            : auditors > 0 ? ReplicaAuditStatus.None
            : ReplicaAuditStatus.NoAuditor;
    }

    /// <summary>Whether a replica counts as verified: it is this node's own or recently passed an audit.</summary>
    public bool IsVerified(ReplicaKey copy) =>
        MayHavePassed(copy) && GetAuditStatus(copy) <= ReplicaAuditStatus.Audited;

    private bool MayHavePassed(ReplicaKey copy) => copy.Holder == view.Self || getHistory(copy).PassedMs > 0
        || _allReports.Value?.Any(each => AuditReportCodec.GetPassedMs(each, copy, view.Policy.Timings) > 0) != false;

    /// <summary>
    /// Whether a replica has not passed an audit for 1.75 audit periods, which is long enough for all its auditors to
    /// act. False if an auditor's report is at its size limit, because it may omit a passed audit.
    /// </summary>
    internal bool IsOverdue(ReplicaKey copy)
    {
        var oldestMs = now.UnixMs - view.Policy.Timings.AuditMs * 7 / 4;
        var (passedMs, _, mayBeOmitted) = FindLastPass(copy, oldestMs);
        return passedMs <= oldestMs && !mayBeOmitted;
    }

    /// <summary>
    /// Returns the fewest verified replicas that any of a model's slices has. Ignores replicas that do not count
    /// towards the target.
    /// </summary>
    public int CountMinVerified(ModelView model)
    {
        var counter = new ModelReplicaCounter(Nodes, model);
        var min = int.MaxValue;
        for (var slice = 0; slice < model.Entry.Slices && min > 0; slice++)
        {
            var counted = counter.Count(slice, withOwnClaim: true);
            var verified = 0;
            for (var i = 0; i < counted.Statuses.Length; i++)
            {
                if (counted.Statuses[i] != ReplicaCountingDecision.Counted) continue;
                var copy = new ReplicaKey(model.Holders[i].Node, model.Entry.ModelId, slice);
                if (copy.Holder == view.Self ? !counter.IsAway(i, slice) : IsVerified(copy)) verified++;
            }
            min = Math.Min(min, verified);
        }
        return min == int.MaxValue ? 0 : min;
    }

    /// <summary>
    /// Returns when a replica last passed an audit, in Unix milliseconds (0 for never), and the number of auditors
    /// consulted. <c>MayBeOmitted</c> means that an auditor's report was at its size limit and may omit a passed audit.
    /// The search stops once it finds a passed audit later than <paramref name="oldest"/>.
    /// </summary>
    private (long PassedMs, int Auditors, bool MayBeOmitted) FindLastPass(ReplicaKey copy, long oldest)
    {
        var timings = view.Policy.Timings;
        var newest = now.UnixMs + timings.ClockSkewMs;
        var own = getHistory(copy).PassedMs;
        // The wall clock was set back, so the age of the pass is unknown.
        var passed = own > newest ? 1 : own;
        var (auditors, mayBeOmitted) = (0, false);
        var epoch = AuditSchedule.GetEpoch(copy, now.UnixMs, timings);
        for (var back = 0; back <= EpochsBack && passed <= oldest; back++)
            foreach (var auditor in _schedule.GetAuditors(copy, epoch - back))
            {
                auditors++;
                if (findReport(auditor) is not { } report) continue;
                passed = Math.Max(passed, AuditReportCodec.GetPassedMs(report, copy, timings));
                mayBeOmitted |= AuditReportCodec.IsAtLimit(report);
            }
        return (passed, auditors, mayBeOmitted);
    }

    private bool IsAway(ReplicaKey copy) =>
        view.Find(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Unavailable.Contains(copy.Slice);
}
