using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Evidence for a replica beyond its holding. The first two values mean verified, the rest unaudited.
/// </summary>
public enum CopyEvidence
{
    /// <summary>This node's own replica: it hashed every piece and scrubs them.</summary>
    Own,
    /// <summary>An audit passed within the last two periods.</summary>
    Audited,
    /// <summary>Audits have passed, but none within the last two periods.</summary>
    Stale,
    /// <summary>No audit is known.</summary>
    None,
    /// <summary>
    /// No audit is known, and no auditor is eligible: all nodes in other failure domains are on probation.
    /// </summary>
    NoAuditor,
    /// <summary>The replica is on a local volume that is unavailable.</summary>
    Away,
    /// <summary>This node's audit got wrong data or a confirmed denial.</summary>
    Failed,
}

/// <summary>
/// Determines which replicas were audited recently, either by this node or by a selected auditor that reported it.
/// Reports from nodes that were not selected are ignored. A replica is verified while its audits are fresh and
/// unaudited otherwise. The planner's counts do not depend on this.
/// </summary>
/// <param name="view">The node's view.</param>
/// <param name="tracker">The node's own verdicts.</param>
/// <param name="findReport">Returns another node's audit report, or null.</param>
/// <param name="now">The time of the evaluation.</param>
public sealed class AuditFreshness(SwarmView view, AuditTracker tracker, Func<NodeId, Record?> findReport, Instant now)
{
    // A pass within the last two periods belongs to this epoch or one of the two before it.
    private const int EpochsBack = 2;

    private readonly AuditSchedule _schedule = new(view, now);

    /// <summary>Returns the evidence for a replica.</summary>
    public CopyEvidence GetEvidence(CopyKey copy)
    {
        if (copy.Holder == view.Self) return IsAway(copy) ? CopyEvidence.Away : CopyEvidence.Own;
        if (!tracker.Get(copy).HasCredit) return CopyEvidence.Failed;
        var (passedMs, auditors) = FindLastPass(copy);
        return passedMs > now.UnixMs - AuditReports.GetFreshMs(view.Policy.Timings) ? CopyEvidence.Audited
            : passedMs > 0 ? CopyEvidence.Stale
            : auditors > 0 ? CopyEvidence.None
            : CopyEvidence.NoAuditor;
    }

    /// <summary>Whether a replica is verified, as opposed to unaudited.</summary>
    public bool IsVerified(CopyKey copy) => GetEvidence(copy) <= CopyEvidence.Audited;

    /// <summary>
    /// Returns, by model id, the minimum number of counted and verified replicas over the model's slices.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, int> CountMinVerified(IEnumerable<ModelView> models)
    {
        var nodes = new NodeIndex(view, now);
        return models.ToImmutableSortedDictionary(
            m => m.Entry.ModelId, m => CountMinVerified(new ModelTally(nodes, m)));
    }

    private int CountMinVerified(ModelTally tally)
    {
        var min = int.MaxValue;
        for (var slice = 0; slice < tally.Model.Entry.Slices; slice++)
        {
            tally.Count(slice, withOwnClaim: true);
            var verified = 0;
            for (var i = 0; i < tally.Statuses.Length; i++)
                if (tally.Statuses[i] == CopyCountStatus.Counted &&
                    IsVerified(new CopyKey(tally.Model.Holders[i].Node, tally.Model.Entry.ModelId, slice)))
                    verified++;
            min = Math.Min(min, verified);
        }
        return min == int.MaxValue ? 0 : min;
    }

    /// <summary>
    /// Returns the time of a replica's last pass in Unix milliseconds (0 for never) and the number of auditors
    /// examined. The search stops once it finds a pass within two periods.
    /// </summary>
    private (long PassedMs, int Auditors) FindLastPass(CopyKey copy)
    {
        var timings = view.Policy.Timings;
        var (oldest, newest) = (now.UnixMs - AuditReports.GetFreshMs(timings), now.UnixMs + timings.ClockSkewMs);
        var own = tracker.Get(copy).PassedMs;
        // The wall clock was set back, so the age of the pass is unknown.
        var passed = own > newest ? 1 : own;
        var auditors = 0;
        var epoch = AuditSchedule.GetEpoch(copy, now.UnixMs, timings);
        for (var back = 0; back <= EpochsBack && passed <= oldest; back++)
            foreach (var auditor in _schedule.GetAuditors(copy, epoch - back))
            {
                auditors++;
                if (findReport(auditor) is { } report)
                    passed = Math.Max(passed, AuditReports.GetPassedMs(report, copy, timings));
            }
        return (passed, auditors);
    }

    private bool IsAway(CopyKey copy) =>
        view.Models.BinarySearch(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Away.Contains(copy.Slice);
}
