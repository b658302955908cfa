using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>A snapshot of this node's DHT discovery and port mappings.</summary>
/// <param name="DhtNodes">Number of known DHT nodes; null before the first round or if the DHT is off.</param>
/// <param name="Found">Number of distinct addresses the DHT has returned since the daemon started.</param>
/// <param name="ExternalPort">The router's TCP port that is forwarded to the gossip port; null if none.</param>
/// <param name="ExternalTorrentPort">The router's port that is forwarded to BitTorrent; null if none.</param>
public sealed record ReachabilityState(long? DhtNodes, int Found, int? ExternalPort, int? ExternalTorrentPort)
{
    /// <summary>The state of this node's DHT announcements.</summary>
    public AnnouncementState Announcements { get; init; } = new();

    /// <summary>The router's own external IPv4 address, if it forwards the gossip port and has reported it.</summary>
    internal IPAddress? RouterAddress { get; init; }

    /// <summary>The address of the container's proxy, if a node has connected through it since the start.</summary>
    internal IPAddress? Proxy { get; init; }
}

/// <summary>Holds the results of DHT discovery and port mapping. Thread-safe.</summary>
public sealed class ReachabilityTracker
{
    private readonly Lock _lock = new();
    private volatile ReachabilityState _state = new(null, 0, null, null);

    /// <summary>What is known now about connections to this node.</summary>
    public ReachabilityState Current => _state;

    internal void SetDht(long nodes, int found)
    {
        lock (_lock) _state = _state with { DhtNodes = nodes, Found = found };
    }

    internal void SetAnnouncements(AnnouncementState announcements)
    {
        lock (_lock) _state = _state with { Announcements = announcements };
    }

    /// <summary>Records the ports that the router forwards; null for none.</summary>
    internal void SetExternalPorts(int? gossip, int? torrent)
    {
        lock (_lock) _state = _state with { ExternalPort = gossip, ExternalTorrentPort = torrent };
    }

    internal void SetRouterAddress(IPAddress? address)
    {
        lock (_lock) _state = _state with { RouterAddress = address };
    }

    /// <summary>Records the address from which a node has connected.</summary>
    internal void OnCaller(IPAddress address)
    {
        if (_state.Proxy is not null || !ContainerNetwork.IsProxy(address)) return;
        lock (_lock) _state = _state with { Proxy = address };
    }
}
