using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Control.Networks;

/// <summary>
/// Warns the owner when nodes share a failure domain, so that a second machine in the same home is not mistaken for a
/// second copy.
/// </summary>
internal static class FailureDomainWarnings
{
    private const string Invite = "Invite someone at another location: `weightswarm invite`";

    /// <summary>
    /// Warns if this node is alone, or shares a failure domain with other nodes. Empty if the view is null.
    /// </summary>
    public static IEnumerable<string> Build(SwarmView? view, bool isFounder)
    {
        if (view is null) return [];
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0) return [$"This node is alone in its network. {Invite}"];
        if (view.Policy.Domains != FailureDomainRule.Subnet || !view.Nodes.TryGetValue(view.Self, out var self))
            return [];
        if (self.IsUnlocated && others.Exists(node => !node.IsUnlocated))
            return ["This node's copies do not count as another location until others see it at a public address"];
        var own = FailureDomains.FromNode(self);
        var sameDomain = others.Count(node => FailureDomains.FromNode(node).Any(own.Contains));
        const string Shared = "share a home, a private network, an internet provider or an owner: their copies of a " +
            "model count as one, because they can all fail together";
        if (sameDomain == 0) return [];
        if (sameDomain < others.Count)
            return [$"This node and {sameDomain} of the {others.Count} others {Shared}"];
        return [$"All nodes of this network {Shared}. {Invite}", RiskyRemedy.CountEachNode(isFounder).Text];
    }
}
