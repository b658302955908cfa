using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Explains to users whether each replica of a model slice counts towards the target, as "counted: reason" or "not
/// counted: reason". It reads state left by counting that slice, so it must run before the next slice is counted.
/// </summary>
internal sealed class ReplicaCountExplainer(
    PlannerNodeTable nodes, ModelReplicaCounter tally, int slice, SliceReplicaTally count)
{
    public ImmutableArray<ReplicaCountingExplanation> Write()
    {
        var verdicts = ImmutableArray.CreateBuilder<ReplicaCountingExplanation>();
        for (var i = 0; i < tally.NodeIndexes.Length; i++)
            if (tally.Statuses[i] != ReplicaCountingDecision.NotHolding)
                verdicts.Add(ExplainCopy(i, tally.NodeIndexes[i], tally.Statuses[i]));
        AddClaims(verdicts);
        verdicts.Sort(static (a, b) => a.Node.CompareTo(b.Node));
        return verdicts.ToImmutable();
    }

    private ReplicaCountingExplanation ExplainCopy(int at, int node, ReplicaCountingDecision status)
    {
        var holder = tally.Model.Holders[at];
        var counted = status == ReplicaCountingDecision.Counted;
        var online = counted && tally.GetPresence(at, slice) <= NodeOnlineStatus.Online;
        return new ReplicaCountingExplanation(holder.Node, counted, online, status switch
        {
            ReplicaCountingDecision.Counted =>
                "counted: " + DescribePresence(at, node, holder.Releasing.Contains(slice)),
            ReplicaCountingDecision.NoRecord => "not counted: the node has not been seen recently",
            ReplicaCountingDecision.Lost =>
                $"not counted: {DescribeAbsence(at, node)}, considered lost after {LostAfter}",
            ReplicaCountingDecision.OverGrace => $"not counted: {DescribeAbsence(at, node)}, longer than {Grace}",
            ReplicaCountingDecision.Probation => "not counted: " + DescribeProbation(node),
            ReplicaCountingDecision.FailedAudit => "not counted: failed an audit " +
                DurationFormatter.FormatCompact(Math.Max(1, nodes.Now.UnixMs - tally.GetFailedAuditMs(at, slice))) +
                " ago",
            _ => "not counted: " + DescribeConflict(nodes.FindCountedConflict(node, out var by), by),
        });
    }

    private string Grace => DurationFormatter.FormatCompact(nodes.Timings.GraceMs);

    private string LostAfter => DurationFormatter.FormatCompact(nodes.Timings.LostMs);

    private string DescribeAbsence(int at, int node) =>
        tally.IsAway(at, slice) && tally.GetAwayMs(at) > nodes.AbsentMs[node]
            ? $"volume unavailable for {DurationFormatter.FormatCompact(tally.GetAwayMs(at))}"
            : $"offline for {DescribeAbsence(node)}";

    private string DescribeAbsence(int node) => DurationFormatter.FormatCompact(nodes.AbsentMs[node]);

    private string DescribePresence(int at, int node, bool releasing)
    {
        var isHere = nodes.AbsentMs[node] == 0 && !tally.IsAway(at, slice);
        var seen = isHere ? "present" : $"{DescribeAbsence(at, node)}, less than {Grace}";
        return nodes.Nodes[node].Draining ? seen + "; the node is draining, so one more copy is needed"
            : releasing ? seen + "; its owner wants the space back, so one more copy is needed"
            : nodes.InCorrelatedFailure[node] ? seen + "; went offline together with many other nodes"
            : seen;
    }

    private string DescribeProbation(int node)
    {
        var why = nodes.Young[node]
            ? "new node, on probation for another " +
                $"{DurationFormatter.FormatCompact(nodes.Nodes[node].ProbationEndMs!.Value - nodes.Now.MonotonicMs)}"
            : "on probation because other parts on this node failed audits";
        return $"{why}; at most {tally.ProbationMax} of {count.Counts.Target} copies may be on such nodes";
    }

    private string DescribeConflict(int domain, int by) =>
        $"same {nodes.GetDomainName(domain)} as {nodes.Ids[by].ShortId}…";

    private void AddClaims(ImmutableArray<ReplicaCountingExplanation>.Builder verdicts)
    {
        var claims = tally.Model.Claims;
        var urgency = ReplicaDeficitCalculator.GetClass(count.Counts);
        for (var i = tally.FindFirstClaim(slice); i < claims.Length && claims[i].Slice == slice; i++)
        {
            var node = nodes.Find(claims[i].Node);
            var counts = IsValid(claims[i].Node);
            var status = counts ? FetchClaimStatus.Counted : tally.EvaluateClaim(claims[i], node, urgency);
            // A holder's stale claim adds nothing to the verdict on its replica.
            if (node >= 0 && HasVerdict(verdicts, claims[i].Node)) continue;
            if (!counts && status == FetchClaimStatus.Counted)
                status = nodes.FindOccupiedConflict(node, out _) >= 0
                    ? FetchClaimStatus.Duplicate : FetchClaimStatus.Probation;
            verdicts.Add(
                new ReplicaCountingExplanation(
                    claims[i].Node, false, false, ExplainClaim(claims[i], node, status, urgency)));
        }
    }

    private static bool HasVerdict(ImmutableArray<ReplicaCountingExplanation>.Builder verdicts, NodeId node)
    {
        foreach (var verdict in verdicts)
            if (verdict.Node == node)
                return true;
        return false;
    }

    private bool IsValid(NodeId author)
    {
        foreach (var (claim, _) in tally.ValidClaims)
            if (claim.Node == author)
                return true;
        return false;
    }

    private string ExplainClaim(
        FetchClaim claim, int node, FetchClaimStatus status, RepairUrgency urgency)
    {
        var fetched = $"fetching, {claim.ProgressPercent} % done";
        switch (status)
        {
            case FetchClaimStatus.Counted: return $"in progress: {fetched}";
            case FetchClaimStatus.NoRecord: return "download ignored: the node has not been seen recently";
            case FetchClaimStatus.Absent: return $"download ignored: offline for {DescribeAbsence(node)}";
            case FetchClaimStatus.Stalled:
                var limit = DurationFormatter.FormatCompact(nodes.Timings.GetFetchDelays(urgency).ClaimTtlMs);
                var none = claim.IsSuspect ? "no proven progress" : "no progress";
                return $"download ignored: {fetched}, {none} for more than {limit}";
            case FetchClaimStatus.Overdue:
                var maxDuration = DurationFormatter.FormatCompact(nodes.Timings.GetFetchDelays(urgency).MaxFetchMs);
                return $"download ignored: {fetched}, not finished within {maxDuration}";
            case FetchClaimStatus.Disproved:
                return $"download ignored: {fetched}, but the node could not prove that progress";
            case FetchClaimStatus.Broken:
                return "download ignored: the node announced earlier downloads and did not finish them";
            case FetchClaimStatus.Probation: return "download ignored: " + DescribeProbation(node);
            default:
                return "download ignored: " + DescribeConflict(nodes.FindOccupiedConflict(node, out var by), by);
        }
    }
}
