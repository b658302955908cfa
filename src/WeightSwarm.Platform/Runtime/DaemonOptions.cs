using System.Net.Sockets;

namespace WeightSwarm.Platform.Runtime;

/// <summary>The daemon's command-line options.</summary>
public sealed record DaemonOptions
{
    /// <summary>The default of <see cref="GossipPort"/>.</summary>
    public const int DefaultGossipPort = 6890;

    /// <summary>The default of <see cref="TorrentPort"/>.</summary>
    public const int DefaultTorrentPort = 6891;

    /// <summary>The default of <see cref="HttpPort"/>.</summary>
    public const int DefaultHttpPort = 6892;

    /// <summary>The port used when <c>dashboard.listen</c> is configured without one.</summary>
    public const int DefaultDashboardPort = 6894;

    /// <summary>Absolute path of the folder that contains the node's key, database and control socket.</summary>
    public required string StateFolder { get; init; }

    /// <summary>
    /// The listen address for gossip and BitTorrent. With a loopback address, no traffic leaves the machine. Both
    /// 0.0.0.0 and :: mean all IPv4 and IPv6 addresses, unless <see cref="OnlyIPv4"/> is set.
    /// Unused if <see cref="ListenInterface"/> is set.
    /// </summary>
    public IPAddress Listen { get; init; } = IPAddress.Any;

    /// <summary>The name of the network interface to use instead of <see cref="Listen"/>; empty for none.</summary>
    public string ListenInterface { get; init; } = "";

    /// <summary>The listen address or interface name, for display.</summary>
    public string ListenText => ListenInterface.Length > 0 ? ListenInterface : Listen.ToString();

    /// <summary>Whether all traffic with other machines must use one interface, given by name or address.</summary>
    public bool IsBound => !ListensOnAllAddresses && !IsLoopbackOnly;

    /// <summary>
    /// The loopback address at which this machine reaches the gossip and BitTorrent ports, even while the listen
    /// interface is down. If <see cref="IsBound"/>, it is 127.254.x.x, derived from a hash of <see cref="ListenText"/>,
    /// so that daemons on different addresses can use the same ports.
    /// </summary>
    public IPAddress LocalAddress => ListensOnAllAddresses ? IPAddress.Loopback : IsLoopbackOnly ? Listen
        : new IPAddress([127, 254, .. Hash256.Compute(Encoding.UTF8.GetBytes(ListenText)).ToArray().AsSpan(0, 2)]);

    /// <summary>The host name or IP address at which others reach this node; empty to detect the address.</summary>
    public string AnnouncedHost { get; init; } = "";

    /// <summary>The outside port that is forwarded to <see cref="GossipPort"/>; null to detect it.</summary>
    public int? AnnouncedGossipPort { get; init; }

    /// <summary>The outside port that is forwarded to <see cref="TorrentPort"/>; null to detect it.</summary>
    public int? AnnouncedTorrentPort { get; init; }

    /// <summary>Whether 0.0.0.0 means IPv4 only, for outgoing connections too.</summary>
    public bool OnlyIPv4 { get; init; }

    /// <summary>TCP port for gossip; 0 picks a free port.</summary>
    public int GossipPort { get; init; } = DefaultGossipPort;

    /// <summary>TCP and UDP port for BitTorrent; 0 picks a free port.</summary>
    public int TorrentPort { get; init; } = DefaultTorrentPort;

    /// <summary>TCP port of the local HTTP server, on 127.0.0.1 only; 0 picks a free port.</summary>
    public int HttpPort { get; init; } = DefaultHttpPort;

    /// <summary>TCP port that serves models to the LAN; null disables it, 0 picks a free port.</summary>
    public int? LanPort { get; init; }

    /// <summary>TCP port of the public gateway; 0 disables it.</summary>
    public int GatewayPort { get; init; }

    /// <summary>
    /// The address that servers bind to; :: covers all IPv4 and IPv6 addresses. For a daemon bound to one interface,
    /// this is a loopback address, and the servers also listen on that interface while it is up.
    /// </summary>
    public IPAddress BindAddress =>
        !ListensOnAllAddresses ? LocalAddress : Socket.OSSupportsIPv6 && !OnlyIPv4 ? IPAddress.IPv6Any
        : IPAddress.Any;

    /// <summary>Whether the daemon listens on all addresses of at least one family.</summary>
    public bool ListensOnAllAddresses =>
        ListenInterface.Length == 0 && (Listen.Equals(IPAddress.Any) || Listen.Equals(IPAddress.IPv6Any));

    /// <summary>The listen addresses; 0.0.0.0 and :: each mean all addresses of that family.</summary>
    public IReadOnlyList<IPAddress> ListenAddresses =>
        ListenInterface.Length > 0 ? BoundInterfaceFinder.Find(this)?.Addresses ?? []
        : IsBound ? [Listen]
        : BindAddress.Equals(IPAddress.IPv6Any) ? [IPAddress.Any, IPAddress.IPv6Any] : [BindAddress];

    /// <summary>
    /// Whether the daemon listens on loopback only, which disables the DHT, port mapping and checks of download
    /// origins.
    /// </summary>
    public bool IsLoopbackOnly => IPAddress.IsLoopback(Listen);

    /// <summary>DHT bootstrap nodes as HOST:PORT. If empty, the well-known mainline DHT nodes are used.</summary>
    public IReadOnlyList<string> DhtNodes { get; init; } = [];

    /// <summary>Whether a model's download URL may resolve to this machine or to a private address.</summary>
    public bool LocalOrigins { get; init; }

    /// <summary>The value of HF_ENDPOINT in the daemon's own environment; may be empty.</summary>
    public string HubEndpoint { get; init; } = "";

    /// <summary>The proxies, used only for requests to Hugging Face or a mirror that the owner chose.</summary>
    public ProxySettings Proxies { get; init; } = new();

    /// <summary>The options that only tests set.</summary>
    public TestOptions Test { get; init; } = TestOptions.Read(Environment.GetEnvironmentVariable);

    /// <summary>Returns a copy of the options that includes the calling CLI process's proxy variables.</summary>
    public DaemonOptions WithCallerProxy(ProxyEnvironmentVariables caller) =>
        this with { Proxies = Proxies with { Caller = caller } };
}
