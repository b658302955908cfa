using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Determines which nodes of a view decline which models. A model is matched against all nodes' rules once per pass, on
/// first use. Nodes without rules cost nothing. Not thread-safe.
/// </summary>
internal sealed class ConsentIndex
{
    private readonly (int Node, Declines Rules)[] _unwilling;
    private readonly DeclineRule?[] _against;
    private Entry? _model;

    public ConsentIndex(NodeView[] nodes)
    {
        _unwilling = [.. nodes.Select((node, at) => (at, node.Declines)).Where(n => !n.Declines.IsNone)];
        _against = _unwilling.Length == 0 ? [] : new DeclineRule?[nodes.Length];
    }

    /// <summary>Returns the rule by which a node declines a model, or null.</summary>
    public DeclineRule? Against(int node, Entry model)
    {
        if (_unwilling.Length == 0) return null;
        if (!ReferenceEquals(model, _model)) Enter(model);
        return _against[node];
    }

    public bool IsDeclined(int node, Entry model) => Against(node, model) is not null;

    private void Enter(Entry model)
    {
        _model = model;
        var subject = new DeclineSubject(model);
        foreach (var (node, rules) in _unwilling) _against[node] = rules.RuleAgainst(subject);
    }
}
