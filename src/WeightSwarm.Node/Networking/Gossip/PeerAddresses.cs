using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>The addresses that a node's own record names.</summary>
internal static class PeerAddresses
{
    /// <summary>
    /// Gossip addresses at which this node can dial another; empty for an unknown node or one that cannot be reached
    /// from here.
    /// </summary>
    public static IReadOnlyList<IPEndPoint> Of(SwarmCore? core, NodeId node)
    {
        if (core is null || !core.Nodes.TryGetValue(node, out var record)) return [];
        IReadOnlyList<IPEndPoint> addresses = [.. NodeAddresses.ForAll(record)];
        return addresses.Count > 0 || !HasIPv6(core) ? addresses : [.. NodeAddresses.ForIPv6(record)];
    }

    /// <summary>BitTorrent addresses; empty for an unknown node.</summary>
    public static IReadOnlyList<IPEndPoint> TorrentOf(SwarmCore? core, NodeId node) =>
        core is not null && core.Nodes.TryGetValue(node, out var record) ? [.. NodeAddresses.OfTorrents(record)] : [];

    /// <summary>Whether there are nodes that cannot dial this one, for it has IPv6 addresses at most.</summary>
    public static bool IsHidden(SwarmCore? core, NodeId node) =>
        core is null || !core.Nodes.TryGetValue(node, out var record) || !NodeAddresses.ForAll(record).Any();

    private static bool HasIPv6(SwarmCore core) =>
        core.Nodes.TryGetValue(core.Self, out var own) && own.Endpoints.Any(e => e.Ip.Length == 16);
}
