using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Looks up the network addresses that a node has published through gossip.</summary>
public static class PeerAddressReader
{
    /// <summary>Returns a node's dialable gossip addresses; empty if it is unknown or unreachable from here.</summary>
    public static IReadOnlyList<IPEndPoint> GetGossipAddresses(SwarmStatus? status, NodeId node)
    {
        if (status is null || !status.Nodes.TryGetValue(node, out var record)) return [];
        IReadOnlyList<IPEndPoint> addresses = [.. NodeRecordAddresses.GetGossip(record)];
        return addresses.Count > 0 || !HasIPv6(status) ? addresses : [.. NodeRecordAddresses.GetIPv6Gossip(record)];
    }

    /// <summary>Returns a node's BitTorrent addresses; empty if it is unknown.</summary>
    public static IReadOnlyList<IPEndPoint> GetTorrentAddresses(SwarmStatus? status, NodeId node) =>
        status is not null && status.Nodes.TryGetValue(node, out var record)
            ? [.. NodeRecordAddresses.GetTorrent(record)]
            : [];

    /// <summary>Whether a node publishes no dialable IPv4 address, as behind NAT; true if it is unknown.</summary>
    internal static bool IsBehindNat(SwarmStatus? status, NodeId node) =>
        status is null || !status.Nodes.TryGetValue(node, out var record)
            || !NodeRecordAddresses.GetGossip(record).Any();

    private static bool HasIPv6(SwarmStatus status) =>
        status.Nodes.TryGetValue(status.Self, out var own) && own.Endpoints.Any(e => e.Ip.Length == 16);
}
