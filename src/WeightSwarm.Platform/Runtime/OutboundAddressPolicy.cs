using System.Net.Sockets;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Restricts the IP addresses that a model's download URL may resolve to. Anyone allowed to add models can choose such
/// a URL and every node contacts it, so a name that resolves into the owner's LAN would allow request forgery (SSRF).
/// Multicast and the special-purpose ranges of RFC 6890 and RFC 8190 do not count as public.
/// </summary>
/// <param name="Public">Allow internet addresses. False for a daemon that listens on loopback.</param>
/// <param name="Private">Allow private and link-local addresses, if the owner opts in.</param>
/// <param name="Loopback">Allow this machine.</param>
public sealed record OutboundAddressPolicy(bool Public, bool Private, bool Loopback)
{
    private static readonly IPNetwork[] _privateRanges =
    [
        .. new[] { "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10",
            "fc00::/7", "fe80::/10" }.Select(IPNetwork.Parse),
    ];

    private static readonly IPNetwork[] _reservedRanges =
    [
        .. new[] { "0.0.0.0/8", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24",
            "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/4", "240.0.0.0/4", "::/128", "100::/64",
            "2001::/23", "2001:db8::/32", "3fff::/20", "5f00::/16", "fec0::/10", "ff00::/8" }.Select(IPNetwork.Parse),
    ];

    // NAT64 and 6to4 addresses embed an IPv4 address that a gateway forwards to.
    private static readonly IPNetwork _nat64 = IPNetwork.Parse("64:ff9b::/96"), _nat64Local = IPNetwork
        .Parse("64:ff9b:1::/48"), _sixToFour = IPNetwork.Parse("2002::/16");

    private static readonly IPNetwork _vpnPlaceholders = IPNetwork.Parse("198.18.0.0/15");

    /// <summary>The ranges of this machine and of private networks.</summary>
    public static IReadOnlyList<IPNetwork> LocalRanges { get; } =
        [.. _privateRanges, .. new[] { "0.0.0.0/8", "127.0.0.0/8", "::/80" }.Select(IPNetwork.Parse)];

    /// <summary>
    /// Allow 198.18.0.0/15, into which some VPN clients resolve every host name. Such an address can stand for any
    /// host, including one on the LAN, so this is only for servers that the owner chose.
    /// </summary>
    public bool VpnPlaceholders { get; init; }

    /// <summary>Derives the permitted address ranges from the daemon's listen address and options.</summary>
    /// <param name="listen">The listen address. A daemon on loopback connects only to loopback.</param>
    /// <param name="drill">Whether the network uses test timers, which allows download URLs on this machine. Ignored
    /// unless the daemon listens on loopback, so that a network's founder cannot enable this on others'
    /// machines.</param>
    /// <param name="allowLocal">Whether the owner allows download URLs on this machine and at private
    /// addresses.</param>
    public static OutboundAddressPolicy Create(IPAddress listen, bool drill, bool allowLocal)
    {
        var loopbackOnly = IPAddress.IsLoopback(listen);
        return new OutboundAddressPolicy(
            !loopbackOnly, allowLocal && !loopbackOnly, (drill && loopbackOnly) || allowLocal);
    }

    /// <summary>Whether an address may be contacted. An IPv4-mapped address counts as IPv4.</summary>
    public bool Allows(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (IPAddress.IsLoopback(address)) return Loopback;
        if (_vpnPlaceholders.Contains(address)) return VpnPlaceholders;
        if (_privateRanges.Any(network => network.Contains(address))) return Private;
        if (_reservedRanges.Any(network => network.Contains(address)) || _nat64Local.Contains(address)) return false;
        if (address.AddressFamily == AddressFamily.InterNetwork) return Public;
        var bytes = address.GetAddressBytes();
        if (_nat64.Contains(address)) return Public && Allows(new IPAddress(bytes.AsSpan(12, 4)));
        if (_sixToFour.Contains(address)) return Public && Allows(new IPAddress(bytes.AsSpan(2, 4)));
        // Reject the deprecated IPv4-compatible form, ::a.b.c.d.
        return Public && bytes.AsSpan(0, 12).ContainsAnyExcept((byte)0);
    }
}
