using System.Net;
using System.Runtime.CompilerServices;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Connects torrents to the peers that the DHT has named, which may be unable to reach this node. An idle torrent is
/// loaded only for a new peer. Thread-safe.
/// </summary>
internal sealed class FoundPeerConnector(TorrentLoader loader, TorrentMemoryLimits limits)
{
    private const int MaxRemembered = 64, MaxDialled = 8, MaxQueued = 16;

    // Some DHT nodes invent peers, so loading for them must stay rare.
    private readonly TimeSpan _loadInterval = limits.IdleTimeout / 3;
    private readonly ConditionalWeakTable<RegisteredTorrent, List<int>> _dialled = [];
    private readonly Queue<(RegisteredTorrent Torrent, IPEndPoint[] Peers)> _found = [];
    private long? _loadedAt;

    public void OnPeersFound(RegisteredTorrent torrent, IEnumerable<IPEndPoint> peers)
    {
        if (torrent.IsPrivate) return;
        if (torrent.Loaded is null) Enqueue(torrent, peers);
        else foreach (var peer in peers.Take(MaxDialled)) torrent.Connect(peer);
    }

    private void Enqueue(RegisteredTorrent torrent, IEnumerable<IPEndPoint> peers)
    {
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
