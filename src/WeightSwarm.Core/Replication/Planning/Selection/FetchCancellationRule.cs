using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Decides whether a running fetch should be cancelled. Two nodes that could not see each other may have started to
/// fetch the same model slice. All nodes rank competing fetches in the same way, so only the lower-ranked one is
/// cancelled. A fetch that is at least 90 % done continues while it has a source, since it is cheaper to finish.
/// </summary>
internal static class FetchCancellationRule
{
    private const int NoCancelPercent = 90;

    public static bool MayCancel(FetchClaim claim) => claim.ProgressPercent < NoCancelPercent;

    /// <summary>
    /// Returns why this node should stop fetching a slice, or null to continue. <paramref name="counted"/> leaves out
    /// this node's fetch. <paramref name="completesCopy"/> means that this node wants the slice even if it has enough
    /// replicas, as for a pinned model.
    /// </summary>
    public static string? FindCancelReason(
        PlannerNodeTable nodes, CountedSlice counted, FetchClaim claim, LocalPlannerInput own, bool completesCopy)
    {
        var tally = counted.Tally;
        // Without a source it would occupy a fetch slot for as long as the holders are away.
        if (own.TrustsView && tally.Sources == 0 && !own.Origins.Contains(counted.Model.Entry.ModelId))
            return "no copy is online";
        if (!MayCancel(claim)) return null;
        if (own.IsCloned) return "another node is using this node's key";
        if (own.Draining) return "draining: not accepting new parts";
        if (own.IsPaused) return "paused: not accepting new parts";
        if (!own.TrustsView || completesCopy) return null;
        if (tally.NeedBeforeClaims == 0) return "no longer needed: there are enough copies";
        var better = counted.ValidClaims.Count(c => c.Claim.IsBetterThan(claim));
        if (better >= tally.NeedBeforeClaims)
            return better == 1 ? "another node is making this copy"
                : $"{better} other nodes are making the missing copies";
        return FindDomainConflict(nodes, counted, claim);
    }

    /// <summary>
    /// Returns a reason to cancel this node's fetch if its failure domain already has a replica, or another fetch that
    /// takes precedence.
    /// </summary>
    private static string? FindDomainConflict(PlannerNodeTable nodes, CountedSlice counted, FetchClaim claim)
    {
        if (nodes.Self < 0) return null;
        foreach (var domain in nodes.Domains[nodes.Self])
        {
            var by = counted.Marks.GetOccupant(domain);
            if (by < 0) continue;
            var claimed = counted.ValidClaims.Any(c => c.Node == by);
            if (!claimed) return $"there is already a copy in the same {nodes.GetDomainName(domain)}";
            if (counted.ValidClaims.Any(c => c.Node == by && c.Claim.IsBetterThan(claim)))
                return $"another node is making a copy in the same {nodes.GetDomainName(domain)}";
        }
        return null;
    }

    /// <summary>Returns this node's announcement that it is fetching a model slice, as peers will see it.</summary>
    public static FetchClaim GetOwnClaim(PlannerNodeTable nodes, CountedSlice counted, ulong score)
    {
        foreach (var claim in counted.Counter.GetClaims(counted.Slice))
            if (claim.Node == nodes.View.Self)
                return claim;
        return new FetchClaim(nodes.View.Self, counted.Slice, score, 0, nodes.Now.MonotonicMs);
    }
}
