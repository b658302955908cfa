using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// What the owner of a node should know of the others, before the second machine in a home passes for a second copy.
/// </summary>
internal static class CompanyNotes
{
    private const string Invite = "Invite somebody who lives elsewhere: `weightswarm invite`";

    /// <summary>Sentences; none where copies here and elsewhere count as everybody expects.</summary>
    /// <param name="view">Null: the network's rules are not known yet.</param>
    public static IEnumerable<string> Of(SwarmView? view)
    {
        if (view is null) return [];
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0) return [$"This node is alone in its network. {Invite}"];
        if (view.Policy.Domains != DomainRule.Subnet || !view.Nodes.TryGetValue(view.Self, out var self)) return [];
        var own = FailureDomains.Of(self);
        var near = others.Count(node => FailureDomains.Of(node).Any(own.Contains));
        const string One = "of each model they count as one copy, as what happens to one can happen to all";
        if (near == 0) return [];
        if (near < others.Count)
            return [$"This node and {near} of the {others.Count} others share a home, a provider or an owner: {One}"];
        return
        [
            $"All nodes of this network share a home, a provider or an owner: {One}. {Invite}",
            "To try it out at home alone, the founder can make each machine count: " +
                "`weightswarm network set --domains node`",
        ];
    }
}
