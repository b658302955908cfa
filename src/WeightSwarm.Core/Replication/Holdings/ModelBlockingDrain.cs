using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>A model that this node cannot hand over, because too few other nodes can hold it.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">The number of replicas that must remain elsewhere.</param>
/// <param name="ReachableTarget">The highest target with which the drain could finish now; may be 0.</param>
public sealed record ModelBlockingDrain(CatalogueEntry Entry, int Target, int ReachableTarget)
{
    /// <summary>
    /// Lists the models that prevent this node from emptying its donated folders. Each has a slice with too few
    /// replicas elsewhere and no other node that can accept it.
    /// </summary>
    public static IReadOnlyList<ModelBlockingDrain> Find(SwarmView view, Instant now)
    {
        var reader = new PeerReplicaFinder(view, view.Self, now);
        var placement = new UnplaceableSliceFinder(view, now);
        List<ModelBlockingDrain> obstacles = [];
        foreach (var model in view.Watched)
        {
            if (model.Holders.FirstOrDefault(h => h.Node == view.Self) is not { InPlace: false } own) continue;
            var claimed = SliceSet.Create(
                model.Claims.Where(claim => !model.IsStoredOn(claim.Node, claim.Slice)).Select(claim => claim.Slice));
            var blocked = own.Verified.Slices.Where(slice => !claimed.Contains(slice))
                .Select(slice => (Slice: slice, Facts: reader.Read(model.Entry.ModelId, slice)!))
                .Where(s => ReplicaDeletionProcedure.CountSeen(s.Facts) < s.Facts.Target
                    && !placement.HasCandidate(model, s.Slice))
                .Select(s => s.Facts).ToList();
            if (blocked.Count > 0)
                obstacles.Add(new ModelBlockingDrain(model.Entry, blocked[0].Target, blocked.Min(GetReachableTarget)));
        }
        return obstacles;
    }

    /// <summary>
    /// Returns the fewest online replicas that other nodes now have of any slice in this node's donated folders.
    /// </summary>
    public static int CountFewestOtherCopies(SwarmView view, Instant now)
    {
        var reader = new PeerReplicaFinder(view, view.Self, now);
        return view.Watched.SelectMany(model => model.Holders.Where(own => own.Node == view.Self && !own.InPlace)
                .SelectMany(own => own.Verified.Slices).Select(slice => reader.Read(model.Entry.ModelId, slice)!))
            .Select(facts => facts.Holders.Count(holder => holder.Counts)).DefaultIfEmpty().Min();
    }

    // How many new nodes count depends on the target, so each one has to be tried.
    private static int GetReachableTarget(ReplicaDeletionInput facts) => Enumerable.Range(0, facts.Target)
        .Last(target => ReplicaDeletionProcedure.CountSeen(facts with { Target = target }) >= target);
}
