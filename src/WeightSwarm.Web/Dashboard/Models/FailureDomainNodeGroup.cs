using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>A group of nodes that share a home network, internet provider or owner, and so can fail together.</summary>
/// <param name="Name">The display name, from this node's point of view.</param>
/// <param name="Nodes">This node first, then ordered by id.</param>
internal sealed record FailureDomainNodeGroup(string Name, ImmutableArray<NodeId> Nodes)
{
    /// <summary>Groups nodes by the same failure domain rule that is used to count copies.</summary>
    public static IReadOnlyList<FailureDomainNodeGroup> GroupNodes(SwarmView view, IEnumerable<NodeId> nodes)
    {
        var groups = new List<(HashSet<string> Shared, List<NodeId> Nodes)>();
        foreach (var node in nodes.Distinct().OrderBy(CountsLast).ThenBy(id => id != view.Self).ThenBy(id => id))
        {
            string[] shared = view.Policy.Domains == FailureDomainRule.Subnet
                && view.Nodes.TryGetValue(node, out var known)
                ? [.. FailureDomains.FromNode(known)] : [];
            // A node can link two groups that seemed separate until now.
            var same = groups.FindAll(group => group.Shared.Overlaps(shared));
            if (CountsLast(node) && same is [var first, ..])
            {
                first.Nodes.Insert(node == view.Self ? 0 : first.Nodes.Count, node);
                continue;
            }
            groups.RemoveAll(same.Contains);
            groups.Add(([.. same.SelectMany(group => group.Shared), .. shared],
                [.. same.SelectMany(group => group.Nodes), node]));
        }
        return [.. groups.Select(group => new FailureDomainNodeGroup(GetName(view, group.Nodes), [.. group.Nodes]))
            .OrderBy(place => !place.Nodes.Contains(view.Self))
            .ThenBy(place => place.Name, StringComparer.Ordinal).ThenBy(place => place.Nodes[0])];

        bool CountsLast(NodeId node) => view.FindMember(node) is { CountsLast: true };
    }

    private static string GetName(SwarmView view, List<NodeId> nodes)
    {
        var isByMachine = view.Policy.Domains != FailureDomainRule.Subnet;
        if (nodes.Contains(view.Self)) return isByMachine ? "This machine" : "Your location";
        var known = nodes.Select(node => view.Nodes.GetValueOrDefault(node)).OfType<NodeView>().ToList();
        var labels = known.SelectMany(node => new[] { node.Operator, node.Site, node.Country })
            .Where(label => label.Length > 0).Distinct(StringComparer.Ordinal).ToList();
        return labels.Count > 0 ? string.Join(", ", labels)
            : known.TrueForAll(node => node.IsUnlocated) ? "Unknown location"
            : isByMachine ? "Another machine" : "Another location";
    }
}
