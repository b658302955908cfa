using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>
/// The information that a node publishes about itself. It has at most 4 <paramref name="Endpoints"/>.
/// <paramref name="Operator"/> and <paramref name="Site"/> are failure domain labels, or empty. A node is
/// <paramref name="Draining"/> while it hands its replicas over. <paramref name="StartedMs"/> is a Unix time.
/// </summary>
public sealed record AdvertisedNodeInfo(
    ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> Endpoints,
    string Operator, string Site, bool Draining, string Version, long StartedMs)
{
    /// <summary>Whether the node has an IPv6 endpoint.</summary>
    public bool HasIPv6 => Endpoints.Any(e => e.Ip.AddressFamily == AddressFamily.InterNetworkV6);

    /// <summary>Returns the gossip port that a peer at the given address can dial, or 0 for none.</summary>
    public int GetGossipPort(IPAddress peer) =>
        Endpoints.OrderBy(e => e.Ip.AddressFamily != peer.AddressFamily).Select(e => e.GossipPort).FirstOrDefault();

    /// <summary>
    /// Rules that match the models this node declines to store. Peers learn only those within the limits of
    /// <see cref="DeclineRuleCodec"/>.
    /// </summary>
    public ImmutableArray<ModelDeclineRule> Declines { get; init; } = [];

    /// <summary>The machine's private addresses, with the ports on which the node listens there.</summary>
    public ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> LanEndpoints { get; init; } = [];

    /// <summary>Those of <see cref="LanEndpoints"/> at which the other nodes of a home can find this one.</summary>
    public ImmutableArray<LanAddress> LanAddresses { get; init; } = [];

    /// <summary>The addresses in <see cref="Endpoints"/> that the owner configured as the announced host.</summary>
    public ImmutableArray<IPAddress> AnnouncedAddresses { get; init; } = [];

    /// <summary>The announced DNS name and gossip port as HOST:PORT; empty if there is no such name.</summary>
    public string HostName { get; init; } = "";

    /// <summary>The node's display name; empty if the owner has chosen none.</summary>
    public string Name { get; init; } = "";

    /// <summary>The node's autonomous system number; 0 if unspecified.</summary>
    public uint Asn { get; init; }

    /// <summary>The node's country as an upper-case ISO 3166-1 alpha-2 code; empty if unspecified.</summary>
    public string Country { get; init; } = "";

    /// <summary>Whether the node supports tunnels: end-to-end TLS connections that a third member can relay.</summary>
    public bool UsesRelays { get; init; }

    /// <summary>Whether the node currently relays for members that cannot reach each other.</summary>
    public bool OffersRelay { get; init; }

    /// <summary>Whether the node answers no search by name.</summary>
    public bool IsUnfindable { get; init; }

    /// <summary>Whether the node answers searches by name for the models of other members.</summary>
    public bool HasFindableGateway { get; init; }

    /// <summary>How long the node is regularly off, asleep or paused; 0 if it never is or has no history yet.</summary>
    public long UsualAbsenceMs { get; init; }

    /// <summary>When a paused node last served, in Unix milliseconds; 0 if it is not paused.</summary>
    public long PausedSinceMs { get; init; }
}
