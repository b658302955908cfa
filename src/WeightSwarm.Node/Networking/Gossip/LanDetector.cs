using System.Net.Sockets;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Recognises addresses on this machine's LAN: an Ethernet or Wi-Fi link that has a router.</summary>
internal static class LanDetector
{
    private const int IPv6LinkBits = 64;

    // Providers and overlays such as Tailscale put unrelated homes into this range.
    private static readonly IPNetwork _carrier = IPNetwork.Parse("100.64.0.0/10");

    /// <summary>Returns null unless a connection's remote address is on the LAN.</summary>
    public static LanContact? Find(IPAddress remote) => Find(remote, LocalNetworkInterface.ReadAll);

    /// <summary>
    /// Returns those of the node's private endpoints that are on a LAN. A link without a router is included, because a
    /// VPN may have replaced its routes.
    /// </summary>
    public static IEnumerable<LanAddress> ListOwn(
        IEnumerable<IPEndPoint> endpoints, IReadOnlyList<LocalNetworkInterface> interfaces) =>
        from end in endpoints
        where end.AddressFamily == AddressFamily.InterNetwork && !_carrier.Contains(end.Address)
        from link in interfaces
        from own in link.Addresses
        where link.IsEthernet && own.Ip.Equals(end.Address)
        select new LanAddress(end, LanAddress.HashRouter(link.ReadRouterHardwareAddress()))
        {
            Subnet = link.Gateways.Count > 0 ? new IPNetwork(own.Ip, own.PrefixLength) : null,
        };

    internal static LanContact? Find(IPAddress remote, Func<IReadOnlyList<LocalNetworkInterface>> readInterfaces)
    {
        if (remote.IsIPv4MappedToIPv6) remote = remote.MapToIPv4();
        var isIPv4 = remote.AddressFamily == AddressFamily.InterNetwork;
        if (IPAddress.IsLoopback(remote) || remote.Equals(IPAddress.Any) || remote.IsIPv6LinkLocal) return null;
        if (isIPv4 && (IpAddressPrefix.IsPublic(remote) || _carrier.Contains(remote))) return null;
        var links = readInterfaces().Where(link => link.Addresses.Any(IsOnLink)).ToList();
        // A VPN's range may lie within the LAN's, and a proxy on this machine calls from its own address.
        if (links.Exists(link => !link.IsEthernet || link.Addresses.Any(own => own.Ip.Equals(remote)))) return null;
        return links.Find(link => link.Gateways.Count > 0) is { } lan
            ? new LanContact(lan.ReadRouterHardwareAddress(), lan.Gateways.Contains(remote)) : null;

        // DHCPv6 assigns single addresses.
        bool IsOnLink(InterfaceAddress own) => own.Ip.AddressFamily == remote.AddressFamily
            && (isIPv4 ? own : own with { PrefixLength = IPv6LinkBits }).SharesSubnetWith(remote);
    }
}
