using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>Derives the failure domains of a node: attributes shared by nodes that may fail together.</summary>
public static class FailureDomains
{
    /// <summary>The domain of every node that <see cref="NodeView.IsUnlocated"/>.</summary>
    internal const string Unlocated = "private network";

    /// <summary>
    /// Returns a node's failure domain labels, such as "operator acme", "site attic" and "subnet 203.0.113.0/24". They
    /// are ignored in a network that treats every node as its own failure domain.
    /// </summary>
    public static ImmutableArray<string> FromNode(NodeView node)
    {
        var domains = ImmutableArray.CreateBuilder<string>(2 + node.Subnets.Length);
        if (node.Operator.Length > 0) domains.Add($"operator {node.Operator}");
        if (node.Site.Length > 0) domains.Add($"site {node.Site}");
        foreach (var subnet in node.Subnets.Select(WithoutFamily))
            if (!node.IsUnlocated || !MayBeVpn(subnet))
                domains.Add($"subnet {subnet}");
        // One domain for each pair, so that two homes do not merge through a laptop that has been in both.
        foreach (var mate in node.Housemates)
            domains.Add(node.Id.CompareTo(mate) < 0
                ? $"home ({node.Id.ShortId}, {mate.ShortId})" : $"home ({mate.ShortId}, {node.Id.ShortId})");
        if (node.IsUnlocated) domains.Add(Unlocated);
        return domains.DrainToImmutable();
    }

    /// <summary>Returns the labels that apply under the network's rules; none if each node is its own domain.</summary>
    internal static ImmutableArray<string> FromNode(NodeView node, ReplicationPolicy policy) =>
        policy.Domains == FailureDomainRule.Subnet ? FromNode(node) : [];

    /// <summary>
    /// Adds a node's domains to those that have a replica, and returns whether that proves one more location. The
    /// unlocated nodes may all be next to a located one, so together with the first of those they count once.
    /// </summary>
    internal static bool TryOccupy(SortedSet<string> taken, ImmutableArray<string> domains)
    {
        if (domains.Contains(Unlocated)) return taken.Count == 0 && taken.Add(Unlocated);
        if (domains.Any(taken.Contains)) return false;
        foreach (var domain in domains) taken.Add(domain);
        return !taken.Remove(Unlocated);
    }

    /// <summary>Picks at most one counted node from each failure domain, preferring those that come first.</summary>
    public static IEnumerable<NodeView> PickIndependent(
        SwarmView view, IEnumerable<NodeView> nodes)
    {
        var taken = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var node in nodes.OrderBy(node => node.CountsLast))
            if (node.IsCounted && TryOccupy(taken, FromNode(node, view.Policy)))
                yield return node;
    }

    /// <summary>Returns a subnet such as "v4:203.0.113.0/24" in CIDR notation.</summary>
    public static string WithoutFamily(string subnet) =>
        subnet.StartsWith("v4:", StringComparison.Ordinal) || subnet.StartsWith("v6:", StringComparison.Ordinal)
            ? subnet[3..] : subnet;

    private static bool MayBeVpn(string subnet) => IPNetwork.TryParse(subnet, out var network)
        && !IpAddressPrefix.IsPublic(network.BaseAddress) && !IPAddress.IsLoopback(network.BaseAddress);
}
