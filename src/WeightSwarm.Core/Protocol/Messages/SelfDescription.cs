using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>What a node says of itself.</summary>
/// <param name="Endpoints">Where it is reachable: IP, gossip port, torrent port; at most 4.</param>
/// <param name="Operator">Failure-domain label; empty for none.</param>
/// <param name="Site">Failure-domain label; empty for none.</param>
/// <param name="Draining">It hands its copies over.</param>
/// <param name="Version">Of the daemon.</param>
/// <param name="StartedMs">Unix milliseconds.</param>
public sealed record SelfDescription(
    System.Collections.Immutable.ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> Endpoints,
    string Operator, string Site, bool Draining, string Version, long StartedMs)
{
    /// <summary>Whether it talks over IPv6, too.</summary>
    public bool HasIPv6 => Endpoints.Any(e => e.Ip.AddressFamily == AddressFamily.InterNetworkV6);

    /// <summary>The gossip port under which a peer at an address can dial it; 0: none.</summary>
    public int GossipPortFor(IPAddress peer) =>
        Endpoints.OrderBy(e => e.Ip.AddressFamily != peer.AddressFamily).Select(e => e.GossipPort).FirstOrDefault();

    /// <summary>Models that it takes nothing of; they must fit (see <see cref="Records.DeclineBodies"/>).</summary>
    public System.Collections.Immutable.ImmutableArray<DeclineRule> Declines { get; init; } = [];

    /// <summary>The autonomous system that it is in; 0: not said.</summary>
    public uint Asn { get; init; }

    /// <summary>The country that it stands in, ISO 3166-1 alpha-2 in capitals; empty: not said.</summary>
    public string Country { get; init; } = "";
}
