using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

internal static class AuditReplyMapper
{
    /// <summary>Adds to a <c>show</c> reply the number of audited model slices on each node.</summary>
    public static void AddTo(ShowReply reply, AuditSnapshot audits, ModelView model)
    {
        var freshness = audits.CreateEvaluator();
        var holders = model.Holders.ToDictionary(holder => holder.Node.ToString());
        foreach (var info in reply.Holders)
            if (holders.TryGetValue(info.NodeId, out var holder))
                info.SlicesVerified = (uint)holder.Verified.Slices.Count(
                    slice => freshness.IsVerified(new ReplicaKey(holder.Node, model.Entry.ModelId, slice)));
    }

    /// <summary>
    /// Marks each replica in a <c>why</c> reply as audited or not. For a counted replica, also appends its audit status
    /// to the reason text.
    /// </summary>
    public static void AddTo(WhyReply reply, AuditSnapshot audits, ModelView model)
    {
        var freshness = audits.CreateEvaluator();
        foreach (var slice in reply.Slices)
        {
            foreach (var copy in slice.Copies.Where(c => !c.Claim))
                if (NodeId.TryParse(copy.NodeId, out var holder))
                    AddEvidence(copy, freshness, new ReplicaKey(holder, model.Entry.ModelId, (int)slice.Slice));
            slice.Verified = (uint)slice.Copies.Count(c => c.Counted && c.Verified);
        }
    }

    private static void AddEvidence(WhyCopy copy, AuditFreshnessEvaluator freshness, ReplicaKey key)
    {
        var evidence = freshness.GetAuditStatus(key);
        copy.Verified = evidence <= ReplicaAuditStatus.Audited;
        if (copy.Counted) copy.Reason += DescribeEvidence(evidence);
    }

    /// <summary>Sums up this node's audits of other nodes; null until the network rules have arrived.</summary>
    public static AuditInfo? Summarise(SwarmCore? core)
    {
        if (core?.View is not { } view) return null;
        var since = core.Now.UnixMs - AuditReportCodec.GetFreshMs(view.Policy.Timings);
        var failed = AuditDiagnostics.GetFailedCopies(core.Audits.Failed.Keys, view);
        return new AuditInfo
        {
            CopiesPassed = (uint)core.Audits.Copies.Values.Count(a => a.HasCredit && a.PassedMs > since),
            CopiesFailed = (uint)failed.Count,
            NodesFailed = (uint)failed.Select(c => c.Holder).Distinct().Count(),
            LeavesAsked = (ulong)core.AuditsIssued.Leaves,
            ClaimsAsked = (ulong)core.ProgressChallenges.Challenges,
            ClaimsShown = (ulong)core.ProgressChallenges.Shown,
        };
    }

    /// <summary>Describes a replica's audit status without times, so that equal statuses can be grouped.</summary>
    private static string DescribeEvidence(ReplicaAuditStatus evidence) => evidence switch
    {
        ReplicaAuditStatus.Own => "; this node's own",
        ReplicaAuditStatus.Audited => "; audited recently",
        ReplicaAuditStatus.Stale => "; not audited recently",
        ReplicaAuditStatus.None => "; not audited yet",
        ReplicaAuditStatus.NoAuditor => "; no node at another location can audit this copy yet",
        _ => "",
    };
}
