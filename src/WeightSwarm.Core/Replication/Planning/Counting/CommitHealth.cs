using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The health of attached commits that some holder of their weights has not confirmed.</summary>
/// <param name="Model">Their model.</param>
/// <param name="Group">The commits.</param>
/// <param name="Counted">Their copies that count towards the model's target.</param>
/// <param name="Risk">Their risk level, whatever that of the weights is.</param>
public sealed record CommitHealth(ModelView Model, CommitGroup Group, int Counted, ModelLossRisk Risk)
{
    /// <summary>The commit that stands for the group in messages.</summary>
    public ModelCommit Commit => new(Model.Entry, Group.Newest);

    /// <summary>The holders of weights that have not confirmed the commits.</summary>
    public IEnumerable<NodeId> Awaited => ListAwaited(Model, Group);

    /// <inheritdoc cref="ModelHealth.Kept"/>
    public int Kept { get; init; }

    /// <inheritdoc cref="ModelHealth.Expected"/>
    internal int Expected { get; init; }

    /// <summary>Rates the commits that a name leads to and those that are lost, unless all holders have them.</summary>
    internal static ImmutableArray<CommitHealth> List(
        PeerReachability reach, PlannerNodeTable nodes, ModelView model) =>
    [
        .. model.Commits.Groups.Where(group => ListAwaited(model, group).Any())
            .Where(group => group.IsMain || !reach.View.MayExist(group, reach.Now))
            .Select(group => Rate(reach, nodes, model, group)),
    ];

    /// <summary>Rates one commit, or returns null if every holder of the weights has it.</summary>
    internal static CommitHealth? Find(
        PeerReachability reach, PlannerNodeTable nodes, ModelView model, ModelCommit commit)
    {
        // The first commit's files are in the torrent.
        if (commit.Attachment is not { } attachment) return null;
        var known = model.Commits.Groups
            .FirstOrDefault(one => one.Commits.Any(other => other.ManifestHash == attachment.ManifestHash));
        // No node reports a commit that the catalogue does not list.
        var group = known is null ? new CommitGroup([attachment], IsMain: false, Confirmed: [], Unknown: [])
            : known with { Commits = [attachment] };
        return ListAwaited(model, group).Any() ? Rate(reach, nodes, model, group) : null;
    }

    /// <summary>
    /// Rates commits by the rules for weights, as a model with one slice. Only holders of some of the weights count,
    /// because no other node keeps the files on its donated disks or is bound to keep them at all.
    /// </summary>
    internal static CommitHealth Rate(
        PeerReachability reach, PlannerNodeTable nodes, ModelView model, CommitGroup group)
    {
        var health = ModelHealthReport.RateWeights(reach, nodes, model with
        {
            Entry = model.Entry with { SliceLeaves = [model.Entry.SliceLeaves.FirstOrDefault()], IsArriving = false },
            Holders = [.. model.Holders.Where(holder => group.Confirmed.Contains(holder.Node)).Select(ToOneSlice)],
            Claims = [],
        });
        var risk = health.Risk < ModelLossRisk.Checking ? health.Risk : RateUncounted(reach, model, group);
        return new CommitHealth(model, group, health.Counted, risk) { Expected = health.Expected, Kept = health.Kept };
    }

    private static IEnumerable<NodeId> ListAwaited(ModelView model, CommitGroup group) => model.Holders
        .Where(holder => !holder.Verified.IsEmpty && !group.Confirmed.Contains(holder.Node))
        .Select(holder => holder.Node);

    private static ModelLossRisk RateUncounted(PeerReachability reach, ModelView model, CommitGroup group)
    {
        var (view, id) = (reach.View, model.Entry.ModelId);
        if (view.MayExist(group, reach.Now)) return ModelLossRisk.Critical;
        // A commit can arrive before the report of the node that added it.
        var isNew = group.Confirmed.IsEmpty && group.IsNewerThan(view.Policy.Timings.CommitSpreadMs, reach.Now);
        if (isNew) return ModelLossRisk.Critical;
        var isChecking = view.Unchecked.ContainsKey(id) || view.FindChecker(id) is not null;
        return isChecking ? ModelLossRisk.Checking : ModelLossRisk.Lost;
    }

    private static ModelSlicesOnNode ToOneSlice(ModelSlicesOnNode holder)
    {
        return holder with
        {
            Verified = ToSet(!holder.Verified.IsEmpty),
            Releasing = ToSet(holder.Verified.Except(holder.Releasing).IsEmpty),
            Unavailable = ToSet(holder.Verified.Except(holder.Unavailable).IsEmpty),
            Trash = SliceSet.Empty,
        };

        static SliceSet ToSet(bool hasSlice) => hasSlice ? SliceSet.All(1) : SliceSet.Empty;
    }
}
