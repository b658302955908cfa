namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>How this node finds others and is found, besides invites, at one moment.</summary>
/// <param name="DhtNodes">Nodes of the DHT that are known; null before the first round, and where there is no
/// DHT.</param>
/// <param name="Found">Different addresses that the DHT has named since the daemon started.</param>
/// <param name="OutsidePort">The TCP port of the router that leads to the gossip port; null: none was had.</param>
/// <param name="OutsideTorrentPort">The same for BitTorrent.</param>
internal sealed record ReachState(long? DhtNodes, int Found, int? OutsidePort, int? OutsideTorrentPort)
{
    /// <summary>Torrents that are announced in the DHT, two for most models; 0 before the first round.</summary>
    public int Announced { get; init; }

    /// <summary>From one announcement of a torrent to its next, milliseconds.</summary>
    public long AnnounceEveryMs { get; init; }
}

/// <summary>What the loops that make this node reachable have come to. May be used from any thread.</summary>
internal sealed class Reach
{
    private readonly Lock _lock = new();
    private ReachState _state = new(null, 0, null, null);

    /// <summary>Now.</summary>
    public ReachState Now
    {
        get
        {
            lock (_lock) return _state;
        }
    }

    /// <summary>After a round in the DHT.</summary>
    internal void SetDht(long nodes, int found)
    {
        lock (_lock) _state = _state with { DhtNodes = nodes, Found = found };
    }

    /// <summary>A round of announcing the torrents has begun.</summary>
    internal void SetAnnounced(int torrents, long everyMs)
    {
        lock (_lock) _state = _state with { Announced = torrents, AnnounceEveryMs = everyMs };
    }

    /// <summary>Which ports a router leads here; null: none.</summary>
    internal void SetOutsidePorts(int? gossip, int? torrent)
    {
        lock (_lock) _state = _state with { OutsidePort = gossip, OutsideTorrentPort = torrent };
    }
}
