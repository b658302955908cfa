using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Decides each model's <see cref="ModelVerdict"/>. Valid for one snapshot. Not thread-safe.</summary>
/// <param name="reach">The snapshot.</param>
/// <param name="context">This node's rights.</param>
/// <param name="hasMoved">Tells whether a model recently came from another network.</param>
public sealed class ModelVerdictEvaluator(
    PeerReachability reach, AdviceContext context, Func<Hash256, bool>? hasMoved = null)
{
    private readonly UnplaceableSliceFinder _placement = new(reach.View, reach.Now, reach.Connectivity);
    private readonly ObstacleRemedies _remedies = new(reach, context);
    private readonly Lazy<CopyShortfall?> _nextCopy =
        new(() => SpaceShortfallCalculator.FindNextCopy(reach.View, reach.Now));

    /// <summary>Decides the verdict on a model, given its rating in the same snapshot.</summary>
    public ModelVerdict Decide(ModelView model, ModelHealth health)
    {
        var isDiskMissing = health.Unreachable.Slices > 0
            && health.Unreachable.Holders.All(holder => holder.Reason == UnreachableReason.DiskMissing);
        var condition = ModelVerdict.Classify(
            health.WeightsRisk, (health.Counted, health.Online, health.Leaving, health.Target), isDiskMissing,
            hasDeadline: model.Holders.Any(holder => holder.MayHaveDeadline));
        if (condition == ModelCondition.Arriving) return new(condition, "", RemedyList.None, null, HasSpareNode: false);
        var hasSlices = health.Entry.Slices > 0;
        var failure = _placement.FindFirst(model, out var failedSlice);
        var hasSpareNode = hasSlices && _placement.HasCandidate(model, health.WorstSlice);
        var verdict = new ModelVerdict(condition, "", RemedyList.None, failure, hasSpareNode);
        if (!hasSlices || condition == ModelCondition.Checking) return verdict;

        var hasSource = condition < ModelCondition.Offline || (condition == ModelCondition.Lost && MayRefetch(model));
        var lacksTaker = hasSource && (failure is not null || (!hasSpareNode && model.Claims.IsEmpty));
        var isScarce = health.Expected < health.Needed;
        if (!lacksTaker && !isScarce) return verdict;

        var slice = failure is null ? health.WorstSlice : failedSlice;
        // The absence of a member that holds only other parts is not why a model is lost.
        var includesCounted = isScarce && condition != ModelCondition.Lost;
        List<MemberObstacle> obstacles = [.. _placement.ListHolderObstacles(model, slice, includesCounted)];
        if (includesCounted) obstacles.AddRange(HandoverCheck.ListHandovers(reach.View, model));
        var causes = obstacles.DistinctBy(obstacle => obstacle.Node.Id).ToList();
        if (lacksTaker) obstacles.AddRange(_placement.ListTakerObstacles(model, slice));
        obstacles = [.. obstacles.DistinctBy(obstacle => obstacle.Node.Id)];
        var remedies = _remedies.Suggest(obstacles, lacksTaker);
        return verdict with
        {
            Obstacle = model.Origin.HasVanished && ModelArrival.Find(model) is { } arrival
                ? $"it {OriginStatusMessages.Format(model, reach.View.Policy)}, and {arrival.FormatMissing()} " +
                    "had not arrived"
                // A lack of space keeps a lost model from returning, but is not why it is lost.
                : ObstacleFormatter.Describe(reach.View, condition == ModelCondition.Lost ? causes : obstacles),
            Remedies = condition == ModelCondition.Lost ? SuggestRecovery(model, remedies) : remedies,
            LacksSpace = failure is { LacksPath: false } && obstacles.Exists(each => each.Kind == ObstacleKind.Full),
        };
    }

    /// <summary>Adds the space that the network's next copy needs to a remedy that asks for space.</summary>
    public ModelVerdict AddShortfall(ModelVerdict verdict) =>
        !verdict.LacksSpace || _nextCopy.Value is not { } next ? verdict : verdict with
        {
            Remedies = verdict.Remedies.Or(
                ObstacleFormatter.DescribeShortfall(next.Model.Model, next.Copies, next.MissingBytes)),
        };

    /// <summary>Whether nodes can be expected to download a model's lost data from its origin.</summary>
    public static bool MayRefetch(ModelView model) => model.Entry.Origin.Length > 0 && model.Origin.MayBeHosted;

    private RemedyList SuggestRecovery(ModelView model, RemedyList forSpace)
    {
        var (id, name) = ($"{model.Entry.ModelId}", reach.View.Labels.GetLabel(model.Entry));
        var awaitsHolders = hasMoved?.Invoke(model.Entry.ModelId) == true;
        return awaitsHolders || !MayRefetch(model) ? LostModelRemedy.Format(id, awaitsHolders, name, context.CanCurate)
            : LostModelRemedy.FormatHosted(
                model.Entry.FirstCommit, name, OriginStatusMessages.GetHost(model, reach.View.Policy), forSpace);
    }
}
