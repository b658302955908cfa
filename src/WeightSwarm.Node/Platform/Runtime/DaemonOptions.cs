using System.Net.Sockets;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>The daemon's command-line options.</summary>
public sealed record DaemonOptions
{
    /// <summary>The default of <see cref="GossipPort"/>.</summary>
    public const int DefaultGossipPort = 6890;

    /// <summary>The default of <see cref="TorrentPort"/>.</summary>
    public const int DefaultTorrentPort = 6891;

    /// <summary>The default of <see cref="HttpPort"/>.</summary>
    public const int DefaultHttpPort = 6892;

    /// <summary>Absolute path of the folder that contains the node's key, database and control socket.</summary>
    public required string StateFolder { get; init; }

    /// <summary>
    /// The listen address for gossip and BitTorrent. With a loopback address, no traffic leaves the machine. Both
    /// 0.0.0.0 and :: mean all IPv4 and IPv6 addresses.
    /// </summary>
    public IPAddress Listen { get; init; } = IPAddress.Any;

    /// <summary>Whether 0.0.0.0 means IPv4 addresses only.</summary>
    public bool OnlyIPv4 { get; init; }

    /// <summary>TCP port for gossip; 0 picks a free port.</summary>
    public int GossipPort { get; init; } = DefaultGossipPort;

    /// <summary>TCP and UDP port for BitTorrent; 0 picks a free port.</summary>
    public int TorrentPort { get; init; } = DefaultTorrentPort;

    /// <summary>TCP port of the local HTTP server, on 127.0.0.1 only; 0 picks a free port.</summary>
    public int HttpPort { get; init; } = DefaultHttpPort;

    /// <summary>TCP port that serves models to the LAN; null disables it, 0 picks a free port.</summary>
    public int? LanPort { get; init; }

    /// <summary>The address that sockets bind to; :: covers all IPv4 and IPv6 addresses.</summary>
    public IPAddress BindAddress =>
        !ListensOnAllAddresses ? Listen : Socket.OSSupportsIPv6 && !OnlyIPv4 ? IPAddress.IPv6Any
        : IPAddress.Any;

    /// <summary>Whether the daemon listens on all addresses of at least one family.</summary>
    public bool ListensOnAllAddresses => Listen.Equals(IPAddress.Any) || Listen.Equals(IPAddress.IPv6Any);

    /// <summary>The listen addresses; 0.0.0.0 and :: each mean all addresses of that family.</summary>
    public IReadOnlyList<IPAddress> ListenAddresses =>
        BindAddress.Equals(IPAddress.IPv6Any) ? [IPAddress.Any, IPAddress.IPv6Any] : [BindAddress];

    /// <summary>
    /// Whether the daemon listens on loopback only, which disables the DHT, port mapping and checks of download
    /// origins.
    /// </summary>
    public bool IsLoopbackOnly => IPAddress.IsLoopback(Listen);

    /// <summary>DHT bootstrap nodes as HOST:PORT. If empty, the well-known mainline DHT nodes are used.</summary>
    public IReadOnlyList<string> DhtNodes { get; init; } = [];

    /// <summary>Whether the owner allows download origins that resolve to this machine or private addresses.</summary>
    public bool LocalOrigins { get; init; }
}
