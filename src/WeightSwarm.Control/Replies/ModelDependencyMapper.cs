using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Control.Replies;

/// <summary>
/// Maps the state of a model's dependencies to control API replies. <c>reach</c> is null until the network rules
/// arrive. <c>fetching</c> names (ORG/MODEL) the models that this node is downloading.
/// </summary>
internal sealed class ModelDependencyMapper(
    PeerReachability? reach, IEnumerable<CatalogueProposal> proposals, IEnumerable<string> fetching)
{
    private readonly Dictionary<string, string> _states = [];

    public DependencyCatalogue Catalogue => field ??= new(reach?.View.Models ?? []);

    private DependencyCatalogue Proposed => field ??= new(
        [.. proposals.Where(one => one.RejectionReason is null).Select(one => new ModelView(one.Entry, [], []))]);

    /// <summary>
    /// Lists the models that a model requires, each with its state in the network. Empty for null, which means that the
    /// model's files were never inspected.
    /// </summary>
    public IEnumerable<NeededInfo> Map(RelatedModels? related) =>
        (related ?? RelatedModels.None).Required.Select(needed => new NeededInfo
        {
            Model = needed.Model,
            Revision = needed.Revision,
            Parts = { needed.Parts },
            State = GetState(needed.Reference),
        });

    /// <summary>Lists the dependencies of the entry's latest commit of main.</summary>
    public IEnumerable<NeededInfo> MapCurrent(CatalogueEntry entry)
    {
        var commitsDiffer = entry.Attachments.Any(commit => commit.Related is not null);
        var main = commitsDiffer ? MainHistory.FindMain(entry.ListCommits()).FirstOrDefault() : null;
        return Map((main ?? entry.FirstCommit).Related);
    }

    /// <summary>Whether NAME[@REVISION] has to be added.</summary>
    public bool IsMissing(string reference) => new NeededInfo { State = GetState(reference) }.IsMissing();

    private string GetState(string reference) =>
        _states.TryGetValue(reference, out var state) ? state : _states[reference] = FindState(reference);

    private string FindState(string reference)
    {
        var name = Catalogue.Resolve(reference);
        var pinned = name.FollowsMain ? [] : name.Matches;
        var models = name.Matches.ListEntries().OrderBy(entry => entry.ModelId)
            .Select(entry => reach?.View.Find(entry.ModelId)).OfType<ModelView>().ToImmutableArray();
        var best = reach is null || models.IsEmpty ? null
            : ModelHealthReport.Enumerate(reach.WithView(reach.View with { Models = models }), pinned)
                .Select(RateUse).MinBy(GetRank);
        if (best is { Risk: not ModelLossRisk.Lost })
            return IsPartial(best) ? DependencyState.Partial.ToName() : best.Risk.ToName();
        // A download may be of any revision, so it does not count for a pinned one.
        if (fetching.Contains(reference, StringComparer.OrdinalIgnoreCase)) return DependencyState.Fetching.ToName();
        if (Proposed.Has(reference)) return DependencyState.Proposed.ToName();
        return best is null ? DependencyState.None.ToName() : best.Risk.ToName();
    }

    // A model that has lost only a commit still runs from an earlier one, unless that commit is pinned.
    private static ModelHealth RateUse(ModelHealth health) =>
        health is { NamedCommit: null, Risk: ModelLossRisk.Lost, WeightsRisk: not ModelLossRisk.Lost }
            ? health with { Risk = ModelLossRisk.Critical } : health;

    /// <summary>Ranks a revision by health: complete, partial, arriving, and then lost. Lower is better.</summary>
    private static int GetRank(ModelHealth health) => (int)health.Risk
        + (health.Risk is ModelLossRisk.Arriving or ModelLossRisk.Lost ? 100 : IsPartial(health) ? 10 : 0);

    /// <summary>
    /// Whether a model is stored, but was added with only some of its repository's files. The revision of such a
    /// model contains a '+'.
    /// </summary>
    private static bool IsPartial(ModelHealth health) =>
        health.Risk is not (ModelLossRisk.Arriving or ModelLossRisk.Lost)
        && (health.NamedCommit ?? health.Entry.FirstCommit).Revision.Contains('+', StringComparison.Ordinal);
}
