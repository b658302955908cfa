using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>The grounds for a member's location, weakest first.</summary>
public enum LocationEvidence
{
    /// <summary>The member should have been seen, but was not. Its replicas do not count.</summary>
    None,

    /// <summary>The member's own addresses are believed, because nobody can check them or it is approved.</summary>
    Declared,

    /// <summary>The witnesses are too few to corroborate each other, or they disagree.</summary>
    Witnessed,

    /// <summary>This node, an approved member, or members in two locations have seen the member there.</summary>
    Observed,
}

/// <summary>A member's subnets, as in <see cref="Views.NodeView.Subnets"/>, and the grounds for them.</summary>
public sealed record MemberLocation(LocationEvidence Evidence, ImmutableArray<string> Subnets)
{
    /// <summary>The public prefixes in which the member was seen; empty if its witnesses disagree.</summary>
    internal ImmutableArray<IPAddress> Observed { get; init; } = [];

    /// <inheritdoc cref="Views.NodeView.IsUnlocated"/>
    internal bool IsUnlocated { get; init; }

    /// <inheritdoc cref="Views.NodeView.Housemates"/>
    internal ImmutableArray<NodeId> Housemates { get; init; } = [];

    /// <inheritdoc cref="Views.NodeView.CountsLast"/>
    internal bool CountsLast { get; init; }

    /// <summary>Whether the member is believed here, although a member that should have seen it has not.</summary>
    internal bool IsMissed { get; init; }

    /// <summary>Whether the member may be chosen to monitor others.</summary>
    internal bool CanMonitor { get; init; }

    internal bool IsSameAs(MemberLocation? other) => Evidence == other?.Evidence && CanMonitor == other.CanMonitor
        && IsUnlocated == other.IsUnlocated && IsMissed == other.IsMissed
        && CountsLast == other.CountsLast && Housemates.SequenceEqual(other.Housemates)
        && Subnets.SequenceEqual(other.Subnets) && Observed.SequenceEqual(other.Observed);

    /// <summary>
    /// Returns the addresses at which a node claims to be. Private addresses are ignored if the node has a public
    /// one, because unrelated homes use the same private ranges. A private IPv4 address is kept if the only public ones
    /// are IPv6: it may be the only sign that the node shares a LAN with an IPv4-only node.
    /// </summary>
    internal static IEnumerable<IPEndPoint> GetDeclared(V1.Node node) => node.Endpoints
        .Where(e => IsPublic(e) || !node.Endpoints.Any(other => other.Ip.Length <= e.Ip.Length && IsPublic(other)))
        .Select(ToGossipEndPoint);

    internal static IPEndPoint ToGossipEndPoint(V1.Endpoint end) => new(
        new IPAddress(end.Ip.Span), (int)Math.Min(Math.Max(end.GossipPort, end.Ipv6GossipPort), IPEndPoint.MaxPort));

    internal static ImmutableArray<string> FormatSubnets(IEnumerable<IPAddress> addresses) =>
        [.. addresses.Select(FormatSubnet).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Formats the /24 of an IPv4 address or the /48 of an IPv6 one.</summary>
    internal static string FormatSubnet(IPAddress address)
    {
        var ip = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();
        ip.AsSpan(ip.Length == 4 ? 3 : 6).Clear();
        return ip.Length == 4 ? $"v4:{new IPAddress(ip)}/24" : $"v6:{new IPAddress(ip)}/48";
    }

    private static bool IsPublic(V1.Endpoint endpoint) => IpAddressPrefix.IsPublic(new IPAddress(endpoint.Ip.Span));
}
