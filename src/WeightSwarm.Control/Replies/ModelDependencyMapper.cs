using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Control.Replies;

/// <summary>Maps the state of a model's dependencies to control API replies.</summary>
internal sealed class ModelDependencyMapper
{
    private readonly Dictionary<string, string> _states;

    /// <summary>
    /// Creates a mapper for the dependencies in <c>relatedModels</c>; no others can be mapped. <c>view</c> is null
    /// until the network rules arrive. <c>fetching</c> names (ORG/MODEL) the models that this node is downloading.
    /// </summary>
    public ModelDependencyMapper(
        SwarmView? view, IEnumerable<CatalogueProposal> proposals, IEnumerable<string> fetching, Instant now,
        params IEnumerable<RelatedModels?> relatedModels)
    {
        _states = relatedModels.SelectMany(GetNeeded).Select(needed => needed.Model)
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .ToDictionary(name => name, _ => DependencyState.None.ToName(), StringComparer.OrdinalIgnoreCase);
        if (_states.Count == 0) return;
        // Later states override earlier ones, since other revisions of a model may be proposed or downloading.
        foreach (var proposal in proposals.Where(proposal => proposal.RejectionReason is null))
            Set(proposal.Entry.Model, DependencyState.Proposed.ToName());
        foreach (var name in fetching) Set(name, DependencyState.Fetching.ToName());
        if (view is null) return;
        var known = view with { Models = [.. view.Models.Where(model => _states.ContainsKey(model.Entry.Model))] };
        foreach (var model in known.Models.Where(model => !model.IsWatched))
            Set(model.Entry.Model, DependencyState.Unwatched.ToName());
        foreach (var health in ModelHealthReport.FromView(known, now).Models.Select(RateUse).OrderByDescending(GetRank))
            if (health.Risk != ModelLossRisk.Lost || _states[health.Entry.Model] == DependencyState.None.ToName())
                Set(health.Entry.Model, IsPartial(health) ? DependencyState.Partial.ToName() : health.Risk.ToName());
    }

    /// <summary>
    /// Lists the models that a model requires, each with its state in the network. Empty for null, which means that the
    /// model's files were never inspected.
    /// </summary>
    public IEnumerable<NeededInfo> Map(RelatedModels? related) => GetNeeded(related).Select(needed => new NeededInfo
    {
        Model = needed.Model,
        Parts = { needed.Parts },
        State = _states[needed.Model],
    });

    private static IEnumerable<RequiredModel> GetNeeded(RelatedModels? related) =>
        related is null ? [] : related.Required;

    private void Set(string model, string state)
    {
        if (_states.ContainsKey(model)) _states[model] = state;
    }

    // A model that has lost only a commit still runs from an earlier one.
    private static ModelHealth RateUse(ModelHealth health) =>
        health is { Risk: ModelLossRisk.Lost, WeightsRisk: not ModelLossRisk.Lost }
            ? health with { Risk = ModelLossRisk.Critical } : health;

    /// <summary>Ranks a revision by health: complete, then partial, then lost. Lower is better.</summary>
    private static int GetRank(ModelHealth health) =>
        (int)health.Risk + (health.Risk == ModelLossRisk.Lost ? 100 : IsPartial(health) ? 10 : 0);

    /// <summary>
    /// Whether a model is not lost, but was added with only some of its repository's files. The revision of such a
    /// model contains a '+'.
    /// </summary>
    private static bool IsPartial(ModelHealth health) => health.Risk != ModelLossRisk.Lost
        && health.Entry.Revision.Contains('+', StringComparison.Ordinal);
}
