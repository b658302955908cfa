using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Explains to users whether each replica of a model slice counts towards the target, as "counted: reason" or "not
/// counted: reason".
/// </summary>
internal sealed class ReplicaCountExplainer(PlannerNodeTable nodes, CountedSlice counted)
{
    private readonly ModelReplicaCounter _counter = counted.Counter;
    private readonly int _slice = counted.Slice;

    public ImmutableArray<ReplicaCountingExplanation> Write()
    {
        var verdicts = ImmutableArray.CreateBuilder<ReplicaCountingExplanation>();
        for (var i = 0; i < _counter.NodeIndexes.Length; i++)
            if (counted.Statuses[i] != ReplicaCountingDecision.NotHolding)
                verdicts.Add(ExplainCopy(i, _counter.NodeIndexes[i], counted.Statuses[i]));
        AddClaims(verdicts);
        verdicts.Sort(static (a, b) => a.Node.CompareTo(b.Node));
        return verdicts.ToImmutable();
    }

    private ReplicaCountingExplanation ExplainCopy(int at, int node, ReplicaCountingDecision status)
    {
        var holder = _counter.Model.Holders[at];
        var isCounted = status == ReplicaCountingDecision.Counted;
        var online = isCounted && _counter.GetPresence(at, _slice) <= NodeOnlineStatus.Online;
        return new ReplicaCountingExplanation(holder.Node, isCounted, online, status switch
        {
            ReplicaCountingDecision.Counted =>
                "counted: " + DescribePresence(at, node, holder.Releasing.Contains(_slice))
                + (nodes.OnProbation[node] ? "; on probation" : ""),
            ReplicaCountingDecision.Unchecked => "not counted: " + DescribeUnchecked(node),
            ReplicaCountingDecision.NoRecord => "not counted: the node has not been seen recently",
            ReplicaCountingDecision.Lost when nodes.Nodes[node].AbsentSinceMs is not null || IsVolumeAwayLonger(at) =>
                $"not counted: {DescribeAbsence(at, node)}, considered lost after {LostAfter}",
            ReplicaCountingDecision.OverGrace or ReplicaCountingDecision.Lost =>
                $"not counted: {DescribeAbsence(at, node)}, over the {Grace} limit",
            ReplicaCountingDecision.Standing => "not counted: " + DescribeStanding(holder.Node),
            ReplicaCountingDecision.Unlocated => "not counted: " + DescribeUnlocated(node),
            ReplicaCountingDecision.Probation => "not counted: " + DescribeProbation(node),
            ReplicaCountingDecision.FailedAudit => "not counted: failed an audit " +
                DurationFormatter.FormatCompact(Math.Max(1, nodes.Now.UnixMs - _counter.GetFailedAuditMs(at, _slice))) +
                " ago",
            _ => "not counted: " + DescribeConflict(counted.Marks.FindCountedConflict(node, out var by), by),
        });
    }

    private string Grace => DurationFormatter.FormatCompact(nodes.Timings.GraceMs);

    private string LostAfter => DurationFormatter.FormatCompact(nodes.Timings.LostMs);

    private bool IsVolumeAwayLonger(int at) =>
        _counter.IsAway(at, _slice) && _counter.GetAwayMs(at) > nodes.AwayMs[_counter.NodeIndexes[at]];

    private string DescribeAbsence(int at, int node) => IsVolumeAwayLonger(at)
        ? $"volume unavailable for {DurationFormatter.FormatCompact(_counter.GetAwayMs(at))}" : DescribeAbsence(node);

    private string DescribeAbsence(int node)
    {
        var (member, duration) = (nodes.Nodes[node], DurationFormatter.FormatCompact(nodes.AwayMs[node]));
        return member.IsPaused ? $"paused for {duration}"
            : member.Silence is not null ? $"unchecked, because the node has answered no audit for {duration}"
            : $"offline for {duration}";
    }

    private string DescribeUnchecked(int node) =>
        nodes.Nodes[node].IsPaused ? $"{DescribeAbsence(node)}, and has not passed its first audit"
        : nodes.Nodes[node].Silence is not null ? DescribeAbsence(node)
        : "unchecked, until it passes its first audit" + (nodes.AwayMs[node] > 0 ? $"; {DescribeAbsence(node)}" : "");

    private string DescribePresence(int at, int node, bool releasing)
    {
        var isHere = nodes.AwayMs[node] == 0 && !_counter.IsAway(at, _slice);
        var seen = isHere ? "present" : $"{DescribeAbsence(at, node)}, less than {Grace}";
        return nodes.Nodes[node].Draining ? seen + "; the node is draining, so one more copy is needed"
            : releasing ? seen + "; the node's owner is reclaiming the space, so one more copy is needed"
            : nodes.InCorrelatedFailure[node] ? seen + "; the node went offline together with many others"
            : seen;
    }

    private string DescribeStanding(NodeId node) =>
        $"the node is {MemberRoster.Describe(nodes.View.FindMember(node)!.Standing)}";

    private string DescribeUnlocated(int node) => nodes.Nodes[node].IsUnlocated
        ? "the node has not been seen at a public address, so it may be in the same place as another copy"
        : "a counted copy has not been seen at a public address, so it may be in the same place as this one";

    private string DescribeProbation(int node)
    {
        var why = nodes.Young[node]
            ? "new node, on probation for another " +
                $"{DurationFormatter.FormatCompact(nodes.Nodes[node].ProbationEndMs!.Value - nodes.Now.MonotonicMs)}"
            : "on probation because the node failed audits of other parts";
        var target = counted.Tally.Counts.Target;
        return $"{why}; at most {counted.ProbationMax} of {target} copies may be on nodes on probation";
    }

    private string DescribeConflict(int domain, int by) =>
        $"same {nodes.GetDomainName(domain)} as {nodes.Ids[by].ShortId}…";

    private void AddClaims(ImmutableArray<ReplicaCountingExplanation>.Builder verdicts)
    {
        var urgency = ReplicaDeficitCalculator.GetClass(counted.Tally.Counts);
        foreach (var claim in _counter.GetClaims(_slice))
        {
            var node = nodes.Find(claim.Node);
            // A holder's stale claim adds nothing to the verdict on its replica.
            if (node >= 0 && verdicts.Any(verdict => verdict.Node == claim.Node)) continue;
            verdicts.Add(new ReplicaCountingExplanation(claim.Node, false, false, ExplainClaim(claim, node, urgency)));
        }
    }

    private string ExplainClaim(FetchClaim claim, int node, RepairUrgency urgency)
    {
        var fetched = $"fetching, {claim.ProgressPercent} % done";
        if (counted.HasValidClaim(claim.Node)) return $"in progress: {fetched}";
        var marks = counted.Marks;
        var delays = nodes.Timings.GetFetchDelays(urgency);
        return "download not counted: " + _counter.EvaluateClaim(marks, claim, node, urgency) switch
        {
            FetchClaimStatus.NoRecord => "the node has not been seen recently",
            FetchClaimStatus.Standing => DescribeStanding(claim.Node),
            FetchClaimStatus.Absent => DescribeAbsence(node),
            FetchClaimStatus.Stalled => $"{fetched}, {(claim.IsSuspect ? "no proven progress" : "no progress")} " +
                $"for more than {DurationFormatter.FormatCompact(delays.ClaimTtlMs)}",
            FetchClaimStatus.Overdue =>
                $"{fetched}, not finished within {DurationFormatter.FormatCompact(delays.MaxFetchMs)}",
            FetchClaimStatus.Disproved => $"{fetched}, but the node could not prove that progress",
            FetchClaimStatus.Broken => "the node announced earlier downloads and did not finish them",
            // A credible claim is left out only for its failure domain or for the limit on untrusted nodes.
            FetchClaimStatus.Counted when marks.FindOccupiedConflict(node, out _) < 0 => DescribeProbation(node),
            _ when nodes.Nodes[node].IsUnlocated => DescribeUnlocated(node),
            _ => DescribeConflict(marks.FindOccupiedConflict(node, out var by), by),
        };
    }
}
