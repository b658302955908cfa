using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Formats the result of one count for users, as "counted: reason" or "not counted: reason". Must run before the next
/// slice is counted, because it reads the marks left by the count.
/// </summary>
internal sealed class VerdictWriter(NodeIndex nodes, ModelTally tally, int slice, SliceTally count)
{
    public ImmutableArray<CopyVerdict> Write()
    {
        var verdicts = ImmutableArray.CreateBuilder<CopyVerdict>();
        for (var i = 0; i < tally.Places.Length; i++)
            if (tally.Fates[i] != CopyFate.NotHolding)
                verdicts.Add(OfCopy(i, tally.Places[i], tally.Fates[i]));
        AddClaims(verdicts);
        verdicts.Sort(static (a, b) => a.Node.CompareTo(b.Node));
        return verdicts.ToImmutable();
    }

    private CopyVerdict OfCopy(int at, int node, CopyFate fate)
    {
        var holder = tally.Model.Holders[at];
        var counted = fate == CopyFate.Counted;
        var online = counted && tally.StandingOf(at, slice) <= Standing.Online;
        return new CopyVerdict(holder.Node, counted, online, fate switch
        {
            CopyFate.Counted => "counted: " + Presence(at, node, holder.Releasing.Contains(slice)),
            CopyFate.NoRecord => "not counted: not seen recently",
            CopyFate.Lost => $"not counted: {Absence(at, node)}, considered lost after {Limit}",
            CopyFate.OverGrace => $"not counted: {Absence(at, node)}, longer than {Grace}",
            CopyFate.Probation => "not counted: " + Probation(node),
            CopyFate.FailedAudit => $"not counted: failed an audit " +
                $"{DurationText.FormatCompact(Math.Max(1, nodes.Now.UnixMs - tally.FailedAuditMs(at, slice)))} ago",
            _ => "not counted: " + Clash(nodes.CountedClash(node, out var by), by),
        });
    }

    private string Grace => DurationText.FormatCompact(nodes.Pace.GraceMs);

    private string Limit => DurationText.FormatCompact(nodes.Pace.LostMs);

    private string Absence(int at, int node) =>
        tally.IsAway(at, slice) && tally.AwayMs(at) > nodes.AbsentMs[node]
            ? $"volume unavailable for {DurationText.FormatCompact(tally.AwayMs(at))}"
            : $"offline for {Absence(node)}";

    private string Absence(int node) => DurationText.FormatCompact(nodes.AbsentMs[node]);

    private string Presence(int at, int node, bool releasing)
    {
        var isHere = nodes.AbsentMs[node] == 0 && !tally.IsAway(at, slice);
        var seen = isHere ? "present" : $"{Absence(at, node)}, less than {Grace}";
        return nodes.Nodes[node].Draining ? seen + "; draining, so one more copy is needed"
            : releasing ? seen + "; its owner wants the space back, so one more copy is needed"
            : nodes.Struck[node] ? seen + "; went offline together with many other nodes"
            : seen;
    }

    private string Probation(int node)
    {
        var why = nodes.Young[node]
            ? $"new node, on probation for another " +
                $"{DurationText.FormatCompact(nodes.Nodes[node].YoungUntilMs!.Value - nodes.Now.MonotonicMs)}"
            : "on probation because other parts on this node failed audits";
        return $"{why}; at most {tally.ProbationMax} of {count.Counts.Target} copies may be on such nodes";
    }

    private string Clash(int domain, int by) =>
        $"same {nodes.DomainName(domain)} as {nodes.Ids[by].Brief}…";

    private void AddClaims(ImmutableArray<CopyVerdict>.Builder verdicts)
    {
        var claims = tally.Model.Claims;
        var urgency = NeedRule.ClassOf(count.Counts);
        for (var i = tally.FirstClaim(slice); i < claims.Length && claims[i].Slice == slice; i++)
        {
            var node = nodes.Find(claims[i].Node);
            var counts = IsValid(claims[i].Node);
            var fate = counts ? ClaimFate.Counted : tally.Judge(claims[i], node, urgency);
            // A holder's stale claim adds nothing to the verdict on its replica.
            if (node >= 0 && HasVerdict(verdicts, claims[i].Node)) continue;
            if (!counts && fate == ClaimFate.Counted)
                fate = nodes.OccupiedClash(node, out _) >= 0 ? ClaimFate.Duplicate : ClaimFate.Probation;
            verdicts.Add(new CopyVerdict(claims[i].Node, false, false, OfClaim(claims[i], node, fate, urgency)));
        }
    }

    private static bool HasVerdict(ImmutableArray<CopyVerdict>.Builder verdicts, NodeId node)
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

    private string OfClaim(SliceClaim claim, int node, ClaimFate fate, Urgency urgency)
    {
        var fetched = $"fetching, {claim.ProgressPercent} % done";
        switch (fate)
        {
            case ClaimFate.Counted: return $"in progress: {fetched}";
            case ClaimFate.NoRecord: return "download ignored: not seen recently";
            case ClaimFate.Absent: return $"download ignored: offline for {Absence(node)}";
            case ClaimFate.Stalled:
                var limit = DurationText.FormatCompact(nodes.Pace.Take(urgency).ClaimTtlMs);
                var none = claim.IsDoubted ? "no proven progress" : "no progress";
                return $"download ignored: {fetched}, {none} for more than {limit}";
            case ClaimFate.Overdue:
                var most = DurationText.FormatCompact(nodes.Pace.Take(urgency).FetchMostMs);
                return $"download ignored: {fetched}, not finished within {most}";
            case ClaimFate.Disproved:
                return $"download ignored: {fetched}, but the node failed to prove it";
            case ClaimFate.Broken:
                return "download ignored: the node left earlier downloads for others to finish";
            case ClaimFate.Probation: return "download ignored: " + Probation(node);
            default:
                return "download ignored: " + Clash(nodes.OccupiedClash(node, out var by), by);
        }
    }
}
