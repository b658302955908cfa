using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports the nodes that count as one location with this one only because they once shared a home.</summary>
internal static class SharedHomeCheck
{
    /// <summary>Returns a note for each address range, because a laptop may belong to one home of several.</summary>
    public static IEnumerable<Diagnostic> Check(PeerReachability reach, IReadOnlyList<NodeId> lanPeers)
    {
        var view = reach.View;
        var mates = (view.FindMember(view.Self)?.Housemates ?? []).Except(lanPeers).Where(view.Nodes.ContainsKey);
        foreach (var home in mates.GroupBy(node => FailureDomains.WithoutFamily(view.Nodes[node].Subnets[0])))
        {
            // A sleeping machine still has the home's previous address.
            if (!home.Any(reach.IsOnline)) continue;
            var names = home.Select(node => NodeName.Format(view.GetName(node), node.ShortId)).ToList();
            yield return new Diagnostic(
                DiagnosticKinds.SharedHome, home.Key,
                $"This node has shared a home with {SentenceFormatter.JoinFirst(names)}, so they count as one " +
                "location although their addresses now differ. That is right for a machine on a trip or a VPN",
                RiskyRemedy.Separate(home, ObstacleFormatter.FormatLabel(home.Select(node => view.Nodes[node]))));
        }
    }
}
