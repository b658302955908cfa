using System.Net;
using System.Runtime.CompilerServices;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Announces unloaded torrents in the DHT without loading them. If the DHT returns a new peer, loads the torrent and
/// connects to that peer, which may be unable to reach this node. Thread-safe.
/// </summary>
internal sealed class IdleTorrentAnnouncer(
    NativeTorrentSession session, TorrentTable torrents, TorrentLoader loader, TorrentMemoryLimits limits)
{
    private const int MaxRemembered = 64, MaxDialled = 8, MaxQueued = 16;

    // Some DHT nodes invent peers, so loading for them must stay rare.
    private readonly TimeSpan _loadInterval = limits.IdleTimeout / 3;
    private readonly ConditionalWeakTable<RegisteredTorrent, List<int>> _dialled = [];
    private readonly Queue<(RegisteredTorrent Torrent, IPEndPoint[] Peers)> _found = [];
    private long? _loadedAt;

    /// <param name="torrent">A stored torrent.</param>
    /// <param name="externalPort">A port to announce besides the engine's own; null for none.</param>
    public void Announce(RegisteredTorrent torrent, int? externalPort)
    {
        if (torrent.IsPrivate) return;
        var isSeed = torrent.GetStatus().State == TorrentState.Seeding;
        foreach (var infoHash in TorrentTable.GetInfoHashes(torrent.Stored!).Select(Convert.FromHexString))
        {
            session.DhtAnnounce(infoHash, port: 0, isSeed);
            if (externalPort is { } port) session.DhtAnnounce(infoHash, port, isSeed);
        }
    }

    /// <summary>Handles the peers that a DHT lookup returned for a torrent. The info-hash has 40 hex digits.</summary>
    public void OnPeersFound(string infoHash, IEnumerable<IPEndPoint> peers)
    {
        if (torrents.FindByInfoHash(infoHash) is not { Loaded: null } torrent) return;
        lock (_found)
        {
            if (_found.Count >= MaxQueued) return;
            var known = _dialled.GetOrAdd(torrent, static _ => []);
            var fresh = peers.Where(peer => !known.Contains(peer.GetHashCode())).Take(MaxDialled).ToArray();
            if (fresh.Length == 0) return;
            known.AddRange(fresh.Select(peer => peer.GetHashCode()));
            known.RemoveRange(0, Math.Max(0, known.Count - MaxRemembered));
            _found.Enqueue((torrent, fresh));
        }
    }

    /// <summary>
    /// Loads the next torrent that <see cref="OnPeersFound"/> queued, and connects to its peers. Call about once a
    /// second, not concurrently.
    /// </summary>
    public void Update()
    {
        (RegisteredTorrent Torrent, IPEndPoint[] Peers) next;
        lock (_found)
        {
            if (!_found.TryPeek(out next)) return;
            if (next.Torrent.Loaded is null)
            {
                if (_loadedAt is { } last && limits.Time.GetElapsedTime(last) < _loadInterval) return;
                _loadedAt = limits.Time.GetTimestamp();
            }
            _found.Dequeue();
        }
        if (!loader.TryLoad(next.Torrent, next.Peers[0].Address)) return;
        foreach (var peer in next.Peers) next.Torrent.Connect(peer);
    }
}
