using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Warns the owner when nodes share a failure domain, so that a second machine in the same home is not mistaken for a
/// second copy.
/// </summary>
internal static class FailureDomainWarnings
{
    private const string Invite = "Invite someone who lives elsewhere: `weightswarm invite`";

    /// <summary>Returns any warnings. <paramref name="view"/> is null until the network rules are known.</summary>
    public static IEnumerable<string> Build(SwarmView? view)
    {
        if (view is null) return [];
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0) return [$"This node is alone in its network. {Invite}"];
        if (view.Policy.Domains != FailureDomainRule.Subnet || !view.Nodes.TryGetValue(view.Self, out var self))
            return [];
        var own = FailureDomains.FromNode(self);
        var sameDomain = others.Count(node => FailureDomains.FromNode(node).Any(own.Contains));
        const string CountAsOne = "their copies of a model count as one, because they can all fail together";
        if (sameDomain == 0) return [];
        if (sameDomain < others.Count)
            return [$"This node and {sameDomain} of the {others.Count} others share a home, a provider or an owner: " +
                $"{CountAsOne}"];
        return
        [
            $"All nodes of this network share a home, a provider or an owner: {CountAsOne}. {Invite}",
            "To test in one home, the founder can make each machine's copy count: `weightswarm network set " +
            "--domains node`",
        ];
    }
}
