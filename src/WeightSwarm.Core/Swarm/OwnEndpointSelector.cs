using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Protocol.Messages;
using OwnEndpoint = (System.Net.IPAddress Ip, int GossipPort, int TorrentPort);

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Selects the endpoints to publish in the node record. For each address family, the node's own public address comes
/// first; behind NAT, the address at which peers see it is used instead. Private addresses follow only if a peer can
/// use them, because older daemons would put unrelated nodes with the same private subnet into one failure domain.
/// </summary>
internal sealed class OwnEndpointSelector(NodeId id, InboundReachabilityTracker reachability, MemberTable members)
{
    private const int MaxEndpoints = 4;

    private (AddressFamilyReachability, AddressFamilyReachability, ImmutableArray<IPAddress>, IPAddress?) _reports;
    private long _membersVersion;

    /// <summary>Returns whether <see cref="Select"/> may have a new result since the previous call.</summary>
    public bool TakeChange(AdvertisedNodeInfo self)
    {
        var reports = (reachability.IPv4, reachability.IPv6, reachability.LanAddresses, reachability.ProxyAddress);
        var version = self.LanEndpoints.IsEmpty ? 0 : members.Version;
        if (_reports.Equals(reports) && _membersVersion == version) return false;
        (_reports, _membersVersion) = (reports, version);
        return true;
    }

    public IReadOnlyList<V1.Endpoint> Select(AdvertisedNodeInfo self)
    {
        List<V1.Endpoint> endpoints =
        [
            .. self.Endpoints.Select(own => SelectPrimary(self, own)).OfType<V1.Endpoint>()
                .Concat(self.Endpoints.SelectMany(own => SelectPrivate(self, own)))
                .DistinctBy(e => e.Ip).Take(MaxEndpoints),
        ];
        // A monitor must be dialable by every node, and not every node has IPv6.
        if (HasIPv4(self))
            foreach (var endpoint in endpoints.Where(e => e.Ip.Length == 16))
                (endpoint.GossipPort, endpoint.Ipv6GossipPort) = (0, endpoint.GossipPort);
        return endpoints;
    }

    private V1.Endpoint? SelectPrimary(AdvertisedNodeInfo self, OwnEndpoint own)
    {
        var path = reachability.GetForFamily(own.Ip);
        var isAnnounced = self.AnnouncedAddresses.Contains(own.Ip);
        var isPrivate = !IpAddressPrefix.IsPublic(own.Ip) && !IPAddress.IsLoopback(own.Ip);
        var isWildcard = own.Ip.Equals(IPAddress.Any) || own.Ip.Equals(IPAddress.IPv6Any);
        var isBehindNat = isPrivate && IsPublic(path.ObservedAddress);
        var seen = isWildcard || isBehindNat ? path.ObservedAddress : own.Ip;
        if (seen is null) return null;
        if (!isAnnounced && !IPAddress.IsLoopback(seen) && !IpAddressPrefix.IsPublic(seen))
        {
            if (path.ObservedAddress is null && HasPeersBeyond(seen)) return null;
            // The outside ports do not exist on the LAN, so the dial-backs to them showed nothing.
            if (self.LanEndpoints.FirstOrDefault(e => e.Ip.Equals(seen)) is { Ip: not null } lan)
                return Create(lan, !path.IsBehindNat || lan.GossipPort != own.GossipPort);
        }
        // Dial-backs test the observed address, which need not be the announced one.
        var isUntested = isAnnounced && !seen.Equals(path.ObservedAddress);
        return Create(own with { Ip = seen }, !path.IsBehindNat || isUntested);
    }

    private IEnumerable<V1.Endpoint> SelectPrivate(AdvertisedNodeInfo self, OwnEndpoint own)
    {
        if (self.AnnouncedAddresses.Contains(own.Ip)) yield return Create(own, isDialable: true);
        var path = reachability.GetForFamily(own.Ip);
        if (path.ObservedAddress is not { } observed || !IpAddressPrefix.IsPublic(observed)) yield break;
        var lan = self.LanEndpoints.Where(e => e.Ip.AddressFamily == own.Ip.AddressFamily).ToList();
        // A LAN peer cannot make the node dialable, or all members would expect to reach it.
        foreach (var endpoint in lan.Where(e => reachability.LanAddresses.Contains(e.Ip)))
            yield return Create(endpoint, !path.IsBehindNat);
        // Many routers do not let two machines behind them connect through the public address.
        if (lan.Count > 0 && IsUsedByAnotherMember(observed)) yield return Create(lan[0], !path.IsBehindNat);
    }

    /// <summary>
    /// Whether some peer sees this node at a public address, or at a proxy's other than the one given.
    /// </summary>
    private bool HasPeersBeyond(IPAddress address) =>
        IsPublic(reachability.IPv4.ObservedAddress) || IsPublic(reachability.IPv6.ObservedAddress) ||
        (reachability.ProxyAddress is { } proxy && !proxy.Equals(address));

    private bool IsUsedByAnotherMember(IPAddress address)
    {
        var bytes = ByteString.CopyFrom(address.GetAddressBytes());
        return members.Nodes.Any(member => member.Key != id && member.Value.Endpoints.Any(e => e.Ip == bytes));
    }

    /// <summary>Whether this node has IPv4. Assumed true unless peers have seen it over IPv6 only.</summary>
    private bool HasIPv4(AdvertisedNodeInfo self) =>
        self.Endpoints.Any(e => e.Ip.AddressFamily == AddressFamily.InterNetwork) &&
        (reachability.IPv4.ObservedAddress is not null || reachability.IPv6.ObservedAddress is null);

    private static bool IsPublic(IPAddress? address) => address is not null && IpAddressPrefix.IsPublic(address);

    private static V1.Endpoint Create(OwnEndpoint own, bool isDialable) => new()
    {
        Ip = ByteString.CopyFrom(own.Ip.GetAddressBytes()),
        // Port 0 tells other nodes not to dial a node behind NAT or choose it as a monitor.
        GossipPort = isDialable ? (uint)own.GossipPort : 0,
        TorrentPort = (uint)own.TorrentPort,
    };
}
