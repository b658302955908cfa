using System.Net.Sockets;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>
/// Judges whether this node can be reached from the internet. Its node record cannot show that until a member has
/// connected, because only then does the record get an address.
/// </summary>
public sealed class PublicRouteDetector(
    AdvertisedEndpoints endpoints, ReachabilityTracker reachability, BandwidthLimiter bandwidth, DaemonOptions options)
{
    /// <summary>
    /// Whether the node has a public address, a public port mapping or a caller from the internet, and some test of its
    /// ports has passed or none has been made. <paramref name="status"/> is null for a node without a network.
    /// </summary>
    internal bool HasPublicRoute(SwarmStatus? status)
    {
        if (options.IsLoopbackOnly || status is { IsBehindNat: true }) return false;
        if (status is { HasBeenDialled: true, PublicIPv4: { } seen } && IpAddressPrefix.IsPublic(seen)) return true;
        return IsForwarded() || ListAddresses().Exists(IpAddressPrefix.IsPublic);
    }

    /// <summary>Whether any outsider can probably connect: the node has a public route, not found closed.</summary>
    public bool IsPresumedOpen(SwarmStatus status) => !options.IsLoopbackOnly && !status.IsBehindNat
        && IsPresumedOpen(status.Nodes.GetValueOrDefault(status.Self), ListAddresses(), IsForwarded());

    /// <summary>Applies the rule to a node's record, which may be null, and to its own addresses.</summary>
    internal static bool IsPresumedOpen(V1.Node? record, List<IPAddress> addresses, bool isForwarded)
    {
        var isClosedOverIPv4 = record is not null && record.Endpoints.Any(
            one => one is { Ip.Length: 4, GossipPort: 0 } && IpAddressPrefix.IsPublic(new IPAddress(one.Ip.Span)));
        if (isClosedOverIPv4) return false;
        // Not every outsider has IPv6, so it counts only on a node without IPv4, as in node records.
        var ipv4 = addresses.FindAll(address => address.AddressFamily == AddressFamily.InterNetwork);
        return isForwarded || (ipv4.Count > 0 ? ipv4 : addresses).Exists(IpAddressPrefix.IsPublic);
    }

    private bool IsForwarded()
    {
        var state = reachability.Current;
        // A router with a private address is itself behind another NAT.
        var isMapped = state.ExternalTorrentPort is not null
            && (state.RouterAddress is null || IpAddressPrefix.IsPublic(state.RouterAddress));
        return isMapped || bandwidth.Engines.HasCallerFromInternet;
    }

    private List<IPAddress> ListAddresses() =>
    [
        .. endpoints.GetInterfaceGossipAddresses().Concat(endpoints.GetAnnouncedGossipAddresses())
            .Select(endpoint => endpoint.Address),
    ];
}
