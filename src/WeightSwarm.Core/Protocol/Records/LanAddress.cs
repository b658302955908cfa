using System.Net;
using Google.Protobuf;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// A private IPv4 address and gossip port at which a node listens on a LAN. It is only a hint where to look, because
/// most homes use the same few subnets.
/// </summary>
/// <param name="EndPoint">The address and port.</param>
/// <param name="Router">A hash of the router's hardware address, from 1 to 255; 0 if unknown.</param>
public sealed record LanAddress(IPEndPoint EndPoint, uint Router)
{
    internal const int Max = 2;

    // Another member must not direct probes at the well-known services on a LAN.
    private const int MinPort = 1024;

    /// <summary>The subnet of one of this node's own addresses; null if its link has no router. Not sent.</summary>
    public IPNetwork? Subnet { get; init; }

    /// <summary>Keeps too little of a hardware address to look the router up in a map of Wi-Fi networks.</summary>
    public static uint HashRouter(ulong hardwareAddress) =>
        hardwareAddress == 0 ? 0 : (uint)(hardwareAddress % 255) + 1;

    /// <summary>Whether another node's address may be on the LAN of this one, which is this node's own.</summary>
    internal bool MayShareLanWith(LanAddress other)
    {
        var hasOtherRouter = Router != 0 && other.Router != 0 && Router != other.Router;
        var address = other.EndPoint.Address;
        return !hasOtherRouter && Subnet?.Contains(address) == true && !address.Equals(EndPoint.Address);
    }

    internal static IEnumerable<LanAddress> ReadAll(V1.Node author) => author.LanAddresses.Take(Max)
        .Where(lan => lan is { Ip.Length: 4, GossipPort: >= MinPort and <= IPEndPoint.MaxPort })
        .Select(lan => new LanAddress(new IPEndPoint(new IPAddress(lan.Ip.Span), (int)lan.GossipPort), lan.Router));

    internal V1.LanAddress Write() => new()
    {
        Ip = ByteString.CopyFrom(EndPoint.Address.GetAddressBytes()),
        GossipPort = (uint)EndPoint.Port,
        Router = Router,
    };
}
