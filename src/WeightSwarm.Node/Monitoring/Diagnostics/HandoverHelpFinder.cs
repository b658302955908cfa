using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Replicas;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Suggests how members could take over this node's copies, or an invite if none of them could.</summary>
public static class HandoverHelpFinder
{
    private static readonly RemedyList _invite = RemedyAction.Invite.Suggest(
        command => $"To add a node: {command}", "Each new node with enough space can take one copy");

    /// <summary>Returns advice for each kind of obstacle, with the remedies that this node's owner can use.</summary>
    public static List<HandoverAdvice> Explain(
        SwarmView view, IReadOnlyList<ModelBlockingDrain> obstacles, Instant now, AdviceContext context) =>
        BlockedHandoverAdvice.Explain(obstacles, now, blocked => Suggest(view, blocked, now, context));

    private static RemedyList Suggest(SwarmView view, ModelBlockingDrain blocked, Instant now, AdviceContext context)
    {
        var reach = PeerReachability.FromView(view, now);
        var adviser = new ObstacleRemedies(reach, context);
        if (blocked.ProbationEndMs is not null)
            return adviser.SuggestApproval([.. blocked.NewMembers.Select(id => view.Nodes[id])]);

        var model = view.Find(blocked.Entry.ModelId)!;
        var placement = new UnplaceableSliceFinder(view, now, reach.Connectivity);
        var slice = Enumerable.Range(0, model.Entry.Slices)
            .MinBy(index => model.Holders.Count(holder => holder.Verified.Contains(index)));
        // This node's copy is leaving, so its location is in nobody's way.
        var obstacles = placement.ListHolderObstacles(model, slice, includesCounted: true)
            .Concat(placement.ListTakerObstacles(model, slice))
            .Where(obstacle => obstacle.Node.Id != view.Self && obstacle.Neighbour?.Id != view.Self)
            .DistinctBy(obstacle => obstacle.Node.Id).ToList();
        var remedies = adviser.Suggest(obstacles, lacksTaker: false);
        return remedies.Choices.IsEmpty ? _invite
            : RemedyList.FromString($"At present, {ObstacleFormatter.Describe(view, obstacles)}").Or(remedies);
    }
}
