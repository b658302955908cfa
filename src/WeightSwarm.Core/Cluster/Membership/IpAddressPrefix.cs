using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// An address prefix, with the remaining low bits zero: a host (IPv4 /32, IPv6 /64), a range that probably has one
/// owner (IPv4 /24, IPv6 /56), or a wide range (IPv4 /16, IPv6 /32). Loopback, private and link-local addresses have no
/// prefix, because many unrelated nodes share them.
/// </summary>
public readonly record struct IpAddressPrefix(bool IsV6, ulong Prefix) : IComparable<IpAddressPrefix>
{
    /// <summary>Whether an address is neither loopback, private nor link-local.</summary>
    public static bool IsPublic(IPAddress address) => GetHost(address) is not null;

    /// <summary>Returns the host prefix (IPv4 /32 or IPv6 /64) of an address; null if it is not public.</summary>
    public static IpAddressPrefix? GetHost(IPAddress address) => FromMask(address, ulong.MaxValue, ulong.MaxValue);

    /// <summary>Returns the IPv4 /24 or IPv6 /56 of an address; null if it is not public.</summary>
    public static IpAddressPrefix? GetSubnet(IPAddress address) => FromMask(address, ~0xFFUL, ~0xFFUL);

    /// <summary>Returns the IPv4 /16 or IPv6 /32 of an address; null if it is not public.</summary>
    public static IpAddressPrefix? GetWideRange(IPAddress address) => FromMask(address, ~0xFFFFUL, ~0xFFFFFFFFUL);

    /// <inheritdoc/>
    public int CompareTo(IpAddressPrefix other) =>
        IsV6 == other.IsV6 ? Prefix.CompareTo(other.Prefix) : IsV6.CompareTo(other.IsV6);

    private static IpAddressPrefix? FromMask(IPAddress address, ulong v4Mask, ulong v6Mask)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (IPAddress.IsLoopback(address)) return null;
        var bytes = address.GetAddressBytes();
        if (address.AddressFamily == AddressFamily.InterNetwork)
            return IsPrivate(bytes)
                ? null : new IpAddressPrefix(false, BinaryPrimitives.ReadUInt32BigEndian(bytes) & v4Mask);
        return address.IsIPv6LinkLocal || address.IsIPv6UniqueLocal
            ? null : new IpAddressPrefix(true, BinaryPrimitives.ReadUInt64BigEndian(bytes) & v6Mask);
    }

    /// <summary>Matches RFC 1918, link-local and carrier-grade NAT (RFC 6598) addresses.</summary>
    private static bool IsPrivate(byte[] ip) =>
        ip[0] is 0 or 10 || (ip[0] == 172 && ip[1] >> 4 == 1) || (ip[0] == 192 && ip[1] == 168) ||
        (ip[0] == 169 && ip[1] == 254) || (ip[0] == 100 && ip[1] >> 6 == 1);
}
