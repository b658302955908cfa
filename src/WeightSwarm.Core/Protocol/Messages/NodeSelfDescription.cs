using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>The information that a node publishes about itself.</summary>
/// <param name="Endpoints">At most 4 addresses at which the node is reachable.</param>
/// <param name="Operator">Failure-domain label; empty for none.</param>
/// <param name="Site">Failure-domain label; empty for none.</param>
/// <param name="Draining">Whether the node is handing its replicas over.</param>
/// <param name="Version">The daemon's version.</param>
/// <param name="StartedMs">Start time, in Unix milliseconds.</param>
public sealed record NodeSelfDescription(
    System.Collections.Immutable.ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> Endpoints,
    string Operator, string Site, bool Draining, string Version, long StartedMs)
{
    /// <summary>Whether the node has an IPv6 endpoint.</summary>
    public bool HasIPv6 => Endpoints.Any(e => e.Ip.AddressFamily == AddressFamily.InterNetworkV6);

    /// <summary>Returns the gossip port that a peer at the given address can dial, or 0 for none.</summary>
    public int GetGossipPort(IPAddress peer) =>
        Endpoints.OrderBy(e => e.Ip.AddressFamily != peer.AddressFamily).Select(e => e.GossipPort).FirstOrDefault();

    /// <summary>
    /// Rules that match the models this node declines to store. Must be within the limits of
    /// <see cref="Records.DeclineRuleCodec"/>.
    /// </summary>
    public System.Collections.Immutable.ImmutableArray<ModelDeclineRule> Declines { get; init; } = [];

    /// <summary>The machine's private addresses, with the ports on which the node listens there.</summary>
    public ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> LanEndpoints { get; init; } = [];

    /// <summary>The addresses in <see cref="Endpoints"/> that the owner configured as the announced host.</summary>
    public ImmutableArray<IPAddress> AnnouncedAddresses { get; init; } = [];

    /// <summary>The announced DNS name and gossip port as HOST:PORT; empty if there is no such name.</summary>
    public string HostName { get; init; } = "";

    /// <summary>The node's autonomous system number; 0 if unspecified.</summary>
    public uint Asn { get; init; }

    /// <summary>The node's country as an upper-case ISO 3166-1 alpha-2 code; empty if unspecified.</summary>
    public string Country { get; init; } = "";

    /// <summary>Whether the node opens and accepts tunnels, directly or through a relay.</summary>
    public bool UsesRelays { get; init; }

    /// <summary>Whether the node currently relays for members that cannot reach each other.</summary>
    public bool OffersRelay { get; init; }
}
