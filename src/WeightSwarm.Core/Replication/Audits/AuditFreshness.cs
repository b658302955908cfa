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
/// <param name="book">The node's own verdicts.</param>
/// <param name="reportOf">Returns another node's audit report, or null.</param>
/// <param name="now">The time of the evaluation.</param>
public sealed class AuditFreshness(SwarmView view, AuditBook book, Func<NodeId, Record?> reportOf, Instant now)
{
    // A pass within the last two periods belongs to this epoch or one of the two before it.
    private const int EpochsBack = 2;

    private readonly AuditSchedule _schedule = new(view, now);

    /// <summary>Returns the evidence for a replica.</summary>
    public CopyEvidence EvidenceOf(CopyKey copy)
    {
        if (copy.Holder == view.Self) return IsAway(copy) ? CopyEvidence.Away : CopyEvidence.Own;
        if (!book.Of(copy).HasCredit) return CopyEvidence.Failed;
        var (passedMs, auditors) = LastPass(copy);
        return passedMs > now.UnixMs - AuditReports.FreshMs(view.Policy.Pace) ? CopyEvidence.Audited
            : passedMs > 0 ? CopyEvidence.Stale
            : auditors > 0 ? CopyEvidence.None
            : CopyEvidence.NoAuditor;
    }

    /// <summary>Whether a replica is verified, as opposed to unaudited.</summary>
    public bool IsVerified(CopyKey copy) => EvidenceOf(copy) <= CopyEvidence.Audited;

    /// <summary>
    /// Returns, by model id, the minimum number of counted and verified replicas over the model's slices.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, int> Fewest(IEnumerable<ModelView> models)
    {
        var nodes = new NodeIndex(view, now);
        return models.ToImmutableSortedDictionary(m => m.Entry.ModelId, m => Fewest(new ModelTally(nodes, m)));
    }

    private int Fewest(ModelTally tally)
    {
        var fewest = int.MaxValue;
        for (var slice = 0; slice < tally.Model.Entry.Slices; slice++)
        {
            tally.Count(slice, withOwnClaim: true);
            var verified = 0;
            for (var i = 0; i < tally.Fates.Length; i++)
                if (tally.Fates[i] == CopyFate.Counted &&
                    IsVerified(new CopyKey(tally.Model.Holders[i].Node, tally.Model.Entry.ModelId, slice)))
                    verified++;
            fewest = Math.Min(fewest, verified);
        }
        return fewest == int.MaxValue ? 0 : fewest;
    }

    /// <summary>
    /// Returns the time of a replica's last pass in Unix milliseconds (0 for never) and the number of auditors
    /// examined. The search stops once it finds a pass within two periods.
    /// </summary>
    private (long PassedMs, int Auditors) LastPass(CopyKey copy)
    {
        var pace = view.Policy.Pace;
        var (oldest, newest) = (now.UnixMs - AuditReports.FreshMs(pace), now.UnixMs + pace.ClockSkewMs);
        var own = book.Of(copy).PassedMs;
        // The wall clock was set back, so the age of the pass is unknown.
        var passed = own > newest ? 1 : own;
        var auditors = 0;
        var epoch = AuditSchedule.EpochOf(copy, now.UnixMs, pace);
        for (var back = 0; back <= EpochsBack && passed <= oldest; back++)
            foreach (var auditor in _schedule.AuditorsOf(copy, epoch - back))
            {
                auditors++;
                if (reportOf(auditor) is { } report)
                    passed = Math.Max(passed, AuditReports.PassedMs(report, copy, pace));
            }
        return (passed, auditors);
    }

    private bool IsAway(CopyKey copy) =>
        view.Models.BinarySearch(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Away.Contains(copy.Slice);
}
