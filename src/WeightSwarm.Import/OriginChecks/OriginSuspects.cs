using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>
/// Lists the models that a follow rule or a download has found missing at their origins. Neither is proof, because a
/// listing can lag and a server can refuse one node, so they only make an origin check due. Thread-safe.
/// </summary>
internal sealed class OriginSuspects(FollowStore rules, OriginRegistry origins)
{
    public HashSet<Hash256> List()
    {
        // A site's listing says nothing about the origins of its models.
        var plans = rules.All.Where(follower => !follower.Rule.IsMirror).Select(follower => follower.Plan);
        var followed = plans.OfType<FollowPlan>().SelectMany(ListSuspects);
        return [.. followed.Select(model => model.Entry.ModelId), .. origins.ListRefusedModels()];
    }

    /// <summary>Lists the catalogued revisions of the repositories that are gone, or gated but were public.</summary>
    internal static IEnumerable<ModelView> ListSuspects(FollowPlan plan) => plan.Decisions.SelectMany(decision =>
    {
        var repository = decision.Repository;
        if (repository.IsGone || decision.Code == FollowCode.Gone) return plan.GetRevisions(repository);
        return repository.Listed.IsGated ? plan.GetRevisions(repository).Where(HubOriginProbe.WasPublic) : [];
    });
}
