using System.Net;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Extracts the addresses of a node from its node record.</summary>
public static class NodeRecordAddresses
{
    /// <summary>Returns the gossip addresses that any peer can dial. See also <see cref="GetIPv6Gossip"/>.</summary>
    public static IEnumerable<IPEndPoint> GetGossip(V1.Node node) =>
        node.Endpoints.Where(e => e.GossipPort > 0).Select(e => ToEndPoint(e, e.GossipPort));

    /// <summary>Returns the additional gossip addresses for peers that have IPv6.</summary>
    public static IEnumerable<IPEndPoint> GetIPv6Gossip(V1.Node node) =>
        node.Endpoints.Where(e => e is { GossipPort: 0, Ipv6GossipPort: > 0 and <= IPEndPoint.MaxPort, Ip.Length: 16 })
            .Select(e => ToEndPoint(e, e.Ipv6GossipPort));

    /// <summary>Returns the BitTorrent addresses.</summary>
    public static IEnumerable<IPEndPoint> GetTorrent(V1.Node node) =>
        node.Endpoints.Where(e => e.TorrentPort > 0).Select(e => ToEndPoint(e, e.TorrentPort));

    private static IPEndPoint ToEndPoint(V1.Endpoint endpoint, uint port) =>
        new(new IPAddress(endpoint.Ip.Span), (int)port);
}
