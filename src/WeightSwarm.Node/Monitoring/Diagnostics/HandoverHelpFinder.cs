using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Replicas;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Suggests how members could take over this node's copies, or an invite if none of them could.</summary>
public static class HandoverHelpFinder
{
    /// <summary>Returns the remedies for the slice of a model that has the fewest holders.</summary>
    public static RemedyList Suggest(SwarmView view, ModelView model, Instant now, AdviceContext context)
    {
        var reach = PeerReachability.FromView(view, now);
        var placement = new UnplaceableSliceFinder(view, now, reach.Connectivity);
        var slice = Enumerable.Range(0, model.Entry.Slices)
            .MinBy(index => model.Holders.Count(holder => holder.Verified.Contains(index)));
        // This node's copy is leaving, so its location is in nobody's way.
        var obstacles = placement.ListHolderObstacles(model, slice, includesCounted: true)
            .Concat(placement.ListTakerObstacles(model, slice))
            .Where(obstacle => obstacle.Node.Id != view.Self && obstacle.Neighbour?.Id != view.Self)
            .DistinctBy(obstacle => obstacle.Node.Id).ToList();
        var remedies = new ObstacleRemedies(reach, context).Suggest(obstacles, lacksTaker: false);
        return remedies.Choices.IsEmpty ? BlockedHandoverAdvice.Invite
            : RemedyList.FromString($"At present, {ObstacleFormatter.Describe(view, obstacles)}").Or(remedies);
    }
}
