using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;
using NeededModel = WeightSwarm.Core.Content.Formats.NeededModel;

namespace WeightSwarm.Node.Api.Control;

/// <summary>How the models stand that others need, as the CLI gets it.</summary>
internal sealed class NeededReplies
{
    private readonly Dictionary<string, string> _states;

    /// <param name="core">Knows the catalogue.</param>
    /// <param name="fetching">ORG/MODEL of what this node fetches now.</param>
    /// <param name="now">For counting copies.</param>
    /// <param name="asked">What is known of all models that will be asked about.</param>
    public NeededReplies(
        SwarmCore core, IEnumerable<string> fetching, Instant now, params IEnumerable<RelatedModels?> asked)
    {
        _states = asked.SelectMany(NeededBy).Select(needed => needed.Model).Distinct(StringComparer.OrdinalIgnoreCase)
            .ToDictionary(name => name, _ => "none", StringComparer.OrdinalIgnoreCase);
        if (_states.Count == 0) return;
        // The last word counts: a model that is kept may be proposed or fetched in another revision as well.
        foreach (var proposal in core.Proposals.Where(proposal => proposal.Refusal is null))
            Set(proposal.Entry.Model, "proposed");
        foreach (var name in fetching) Set(name, "fetching");
        if (core.View is not { } view) return;
        var known = view with { Models = [.. view.Models.Where(model => _states.ContainsKey(model.Entry.Model))] };
        foreach (var model in known.Models.Where(model => !model.IsWatched)) Set(model.Entry.Model, "unwatched");
        foreach (var health in HealthReport.Of(known, now).Models.OrderByDescending(RankOf))
            if (health.Risk != Risk.Lost || _states[health.Entry.Model] == "none")
                Set(health.Entry.Model, IsPart(health) ? "partial" : HealthReport.Word(health.Risk));
    }

    /// <summary>One for each model that is needed; none where nobody looked.</summary>
    /// <param name="related">Null where nobody looked.</param>
    public IEnumerable<NeededInfo> Of(RelatedModels? related) => NeededBy(related).Select(needed => new NeededInfo
    {
        Model = needed.Model,
        Parts = { needed.Parts },
        State = _states[needed.Model],
    });

    private static IEnumerable<NeededModel> NeededBy(RelatedModels? related) => related is null ? [] : related.Needed;

    private void Set(string model, string state)
    {
        if (_states.ContainsKey(model)) _states[model] = state;
    }

    /// <summary>Whole models after parts of them, and of each the best kept last.</summary>
    private static int RankOf(ModelHealth health) =>
        (int)health.Risk + (health.Risk == Risk.Lost ? 100 : IsPart(health) ? 10 : 0);

    /// <summary>A choice of a repository's files has a mark behind its commit.</summary>
    private static bool IsPart(ModelHealth health) => health.Risk != Risk.Lost
        && health.Entry.Revision.Contains('+', StringComparison.Ordinal);
}
