using System.Runtime.CompilerServices;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// The columns of a <see cref="PlannerNodeTable"/> that do not depend on the time. Numbering the failure domains costs
/// more than the rest of a short planner pass, so all tables of the same members share them. Never changed.
/// </summary>
internal sealed class NumberedNodes
{
    private static readonly ConditionalWeakTable<ImmutableSortedDictionary<NodeId, NodeView>, NumberedNodes> _cache =
        [];

    private readonly FailureDomainRule _rule;

    private NumberedNodes(SwarmView view)
    {
        _rule = view.Policy.Domains;
        Nodes = [.. view.Nodes.Values];
        Ids = Array.ConvertAll(Nodes, node => node.Id);
        Digests = Array.ConvertAll(Ids, RendezvousHashing.ComputeNodeDigest);
        Weights = Array.ConvertAll(Nodes, node => RendezvousHashing.GetWeight(node.FreeBytes));

        var numbers = new SortedDictionary<string, int>(StringComparer.Ordinal);
        Domains = Array.ConvertAll(Nodes, node =>
            FailureDomains.FromNode(node, view.Policy).Remove(FailureDomains.Unlocated).Select(GetNumber).ToArray());

        int GetNumber(string name)
        {
            if (numbers.TryGetValue(name, out var number)) return number;
            numbers.Add(name, DomainNames.Count);
            DomainNames.Add(name);
            return DomainNames.Count - 1;
        }
    }

    public NodeId[] Ids { get; }

    public NodeView[] Nodes { get; }

    public int[][] Domains { get; }

    public ulong[] Digests { get; }

    public ulong[] Weights { get; }

    /// <summary>
    /// The names of the domains, by number. The first is that of the domain that every replica occupies.
    /// </summary>
    public List<string> DomainNames { get; } = [FailureDomains.Unlocated];

    public static NumberedNodes FromView(SwarmView view)
    {
        if (_cache.TryGetValue(view.Nodes, out var known) && known._rule == view.Policy.Domains) return known;
        var numbered = new NumberedNodes(view);
        _cache.AddOrUpdate(view.Nodes, numbered);
        return numbered;
    }
}
