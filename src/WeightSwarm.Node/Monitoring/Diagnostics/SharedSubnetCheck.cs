using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Detects that replicas are not being made because nodes share one subnet and so count as one failure domain, as
/// happens on a WireGuard or Tailscale VPN.
/// </summary>
internal static class SharedSubnetCheck
{
    private const string Command = "weightswarm network set --domains node";

    /// <summary>Returns a diagnostic if a shared subnet leaves too few failure domains; otherwise null.</summary>
    public static Diagnostic? Check(SwarmView view, Instant now, bool isFounder)
    {
        if (view.Policy.Domains != FailureDomainRule.Subnet) return null;
        var nodes = NetworkDiagnostics.ListStoringNodes(view, now);
        var independent = NetworkDiagnostics.CountIndependent(view, nodes);
        var wanted = view.Watched.Select(model => model.GetTarget(view.Policy)).Append(view.Policy.Copies).Max();
        if (independent >= wanted) return null;
        // Some nodes with one public subnet are really in one home or data centre, which is not a misconfiguration.
        var (subnet, sharing) = nodes.SelectMany(node => node.Subnets).CountBy(name => name)
            .Where(count => count.Value > 1 && (count.Value == nodes.Count || IsPrivate(count.Key)))
            .OrderByDescending(count => count.Value).FirstOrDefault();
        if (sharing == 0 || NetworkDiagnostics.CountIndependent(view, nodes.Select(node => node with { Subnets = [] }))
            <= independent) return null;
        return new Diagnostic(
            DiagnosticKinds.SharedSubnet, "",
            $"{(sharing == nodes.Count ? "All" : $"{sharing} of the")} {nodes.Count} nodes that can store copies are " +
            $"in the subnet {subnet[3..]}, so they count as one location and make no copies for each other. This " +
            "happens when they connect over a VPN such as WireGuard or Tailscale, or are in one home",
            // Only a command that works on this node goes in backticks.
            isFounder ? $"If the machines are in different places, count them separately: `{Command}`"
                : $"If the machines are in different places, ask the network's founder to run \"{Command}\"");
    }

    /// <summary>Whether a subnet such as "v4:100.64.0.0/24" is not routed on the internet.</summary>
    private static bool IsPrivate(string subnet) =>
        IPNetwork.TryParse(subnet.AsSpan(3), out var network) && IpAddressPrefix.GetHost(network.BaseAddress) is null;
}
