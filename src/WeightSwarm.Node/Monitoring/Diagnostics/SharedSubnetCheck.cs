using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Detects that replicas do not count because nodes share one subnet or have only private addresses, as on a LAN or a
/// WireGuard or Tailscale VPN.
/// </summary>
public static class SharedSubnetCheck
{
    /// <summary>Returns a diagnostic if a shared subnet leaves too few failure domains; otherwise null.</summary>
    public static Diagnostic? Check(SwarmView view, Instant now, bool isFounder)
    {
        if (view.Policy.Domains != FailureDomainRule.Subnet) return null;
        var nodes = NetworkDiagnostics.ListStoringNodes(view, now);
        var independent = NetworkDiagnostics.CountIndependent(view, nodes);
        var wanted = view.Models.Select(model => model.GetTarget(view.Policy)).Append(view.Policy.Copies).Max();
        if (independent >= wanted) return null;
        var apart = nodes.Select(node => node with { Subnets = [], IsUnlocated = false });
        if (NetworkDiagnostics.CountIndependent(view, apart) <= independent) return null;
        if (Describe(view, nodes) is not { } text) return null;
        var remedy = RiskyRemedy.CountEachNode(isFounder);
        // Reports quote the first command without its condition, and in one home it would make a false "safe".
        remedy = ObstacleRemedies.ShowMembers.Suggest(command => $"Find out where the nodes are: {command}").Or(remedy);
        remedy = SmallNetworkCheck.AddAcknowledgement(remedy, PeerReachability.FromView(view, now));
        return new Diagnostic(DiagnosticKinds.SharedSubnet, "", text, remedy);
    }

    private static string? Describe(SwarmView view, List<NodeView> nodes)
    {
        if (nodes.FindAll(node => node.IsUnlocated) is [_, ..] unlocated)
            return $"No public address shows where {unlocated.Count} of the {nodes.Count} nodes that store copies " +
                $"{(unlocated.Count == 1 ? "is" : "are")}, as on a LAN, behind a proxy or on a VPN such as " +
                $"WireGuard or Tailscale, so copies on {ObstacleFormatter.FormatNames(view, unlocated)} do not " +
                "count as another location";
        // Some nodes with one public subnet are really in one home or data centre, which is not a misconfiguration.
        var shared = nodes[0].Subnets.FirstOrDefault(subnet => nodes.TrueForAll(node => node.Subnets.Contains(subnet)));
        return shared is null ? null
            : $"All {nodes.Count} nodes that can store copies are in the address range " +
                $"{FailureDomains.WithoutFamily(shared)}, so they count as one location and make no copies for " +
                $"each other: {ObstacleFormatter.FormatNames(view, nodes)}";
    }
}
