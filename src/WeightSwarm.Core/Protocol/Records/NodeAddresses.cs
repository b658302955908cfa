using System.Net;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Where a node can be dialled, by its node record.</summary>
public static class NodeAddresses
{
    /// <summary>Gossip addresses for everybody; none for a node that can be dialled over IPv6 at most.</summary>
    public static IEnumerable<IPEndPoint> ForAll(V1.Node node) =>
        node.Endpoints.Where(e => e.GossipPort > 0).Select(e => At(e, e.GossipPort));

    /// <summary>Further gossip addresses, for nodes that have IPv6.</summary>
    public static IEnumerable<IPEndPoint> ForIPv6(V1.Node node) =>
        node.Endpoints.Where(e => e is { GossipPort: 0, Ipv6GossipPort: > 0 and <= IPEndPoint.MaxPort, Ip.Length: 16 })
            .Select(e => At(e, e.Ipv6GossipPort));

    /// <summary>BitTorrent addresses.</summary>
    public static IEnumerable<IPEndPoint> OfTorrents(V1.Node node) =>
        node.Endpoints.Where(e => e.TorrentPort > 0).Select(e => At(e, e.TorrentPort));

    private static IPEndPoint At(V1.Endpoint endpoint, uint port) => new(new IPAddress(endpoint.Ip.Span), (int)port);
}
