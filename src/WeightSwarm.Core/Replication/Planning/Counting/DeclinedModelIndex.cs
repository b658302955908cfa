using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Determines which nodes decline to store which models. A model is matched against all nodes' decline rules once per
/// planner pass, on first use. Nodes without rules cost nothing. Not thread-safe.
/// </summary>
internal sealed class DeclinedModelIndex
{
    private readonly (int Node, ModelDeclineRuleSet Rules)[] _nodesWithRules;
    private readonly ModelDeclineRule?[] _matches;
    private CatalogueEntry? _model;

    public DeclinedModelIndex(NodeView[] nodes)
    {
        _nodesWithRules = [.. nodes.Select((node, at) => (at, node.Declines)).Where(n => !n.Declines.IsEmpty)];
        _matches = _nodesWithRules.Length == 0 ? [] : new ModelDeclineRule?[nodes.Length];
    }

    public ModelDeclineRule? FindRule(int node, CatalogueEntry model)
    {
        if (_nodesWithRules.Length == 0) return null;
        if (!ReferenceEquals(model, _model)) MatchModel(model);
        return _matches[node];
    }

    public bool IsDeclined(int node, CatalogueEntry model) => FindRule(node, model) is not null;

    private void MatchModel(CatalogueEntry model)
    {
        _model = model;
        var subject = new ModelFilterAttributes(model);
        foreach (var (node, rules) in _nodesWithRules) _matches[node] = rules.FindMatchingRule(subject);
    }
}
