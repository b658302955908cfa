using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Lets peers that require an encrypted handshake reach unloaded torrents. Thread-safe.</summary>
/// <remarks>An encrypted handshake hides the info-hash, so it fails unless libtorrent has the torrent. Most clients
/// then retry in plaintext. If one does not, this class adds a placeholder (a torrent with only its info-hashes) for
/// every unloaded torrent. When the peer connects to a placeholder, the real torrent is loaded, ready for the peer's
/// next attempt. Placeholders are temporary, because they also make a plaintext peer's first attempt fail.</remarks>
internal sealed class InfoHashOnlyTorrentManager(
    TorrentTable torrents, TorrentLoader loader, OutgoingUtpToggle utp, TorrentMemoryLimits limits)
{
    // One silent connection is usually a port scan.
    private const int SilentConnections = 2, MaxAddresses = 1024;

    // Long enough for a client to fall back to plaintext.
    private readonly TimeSpan _fallbackTime = limits.IdleTimeout / 10;
    // Long enough for a client's next attempt.
    private readonly TimeSpan _retentionTime = limits.IdleTimeout * 10;
    private readonly Dictionary<IPAddress, (int Connections, long FirstAt, long LastAt)> _silent = [];
    private readonly Dictionary<IPAddress, long> _namedAt = [];
    private readonly List<(RegisteredTorrent Torrent, IPEndPoint Peer)> _requests = [];
    private bool _hasPlaceholders;

    /// <summary>Records an incoming connection whose handshake has not been read yet.</summary>
    public void OnAccepted(IPAddress peer)
    {
        var now = limits.Time.GetTimestamp();
        lock (_silent)
        {
            if (_silent.TryGetValue(peer, out var known)) _silent[peer] = (known.Connections + 1, known.FirstAt, now);
            // Alerts are read on another thread, so this connection's handshake may already have been seen.
            else if (_silent.Count < MaxAddresses && !_namedAt.ContainsKey(peer)) _silent[peer] = (1, now, now);
        }
    }

    /// <summary>Records that a peer's handshake revealed an info-hash, whether or not this engine has it.</summary>
    public void OnNamed(IPAddress peer)
    {
        lock (_silent)
        {
            _silent.Remove(peer);
            if (_namedAt.Count < MaxAddresses) _namedAt[peer] = limits.Time.GetTimestamp();
        }
    }

    /// <summary>Queues a torrent for loading, because a peer has connected to its info-hash-only placeholder.</summary>
    public void OnPlaceholderReached(RegisteredTorrent torrent, IPEndPoint peer)
    {
        OnNamed(peer.Address);
        lock (_silent)
            if (_requests.Count < MaxAddresses)
                _requests.Add((torrent, peer));
    }

    /// <summary>
    /// Loads the torrents that peers asked for, and adds or removes the info-hash-only placeholders. Call about once a
    /// second, not concurrently.
    /// </summary>
    public void Update()
    {
        (RegisteredTorrent Torrent, IPEndPoint Peer)[] requests;
        bool isWanted;
        lock (_silent)
        {
            requests = [.. _requests];
            _requests.Clear();
            foreach (var (peer, at) in _namedAt)
                if (limits.Time.GetElapsedTime(at) >= _fallbackTime)
                    _namedAt.Remove(peer);
            foreach (var (peer, known) in _silent)
                if (limits.Time.GetElapsedTime(known.LastAt) >= _retentionTime)
                    _silent.Remove(peer);
            isWanted = !loader.KeepsAll && _silent.Values.Any(known => known.Connections > SilentConnections
                    && limits.Time.GetElapsedTime(known.FirstAt) >= _fallbackTime
                || known.Connections == SilentConnections && limits.Time.GetElapsedTime(known.LastAt) >= _fallbackTime);
        }
        foreach (var (torrent, peer) in requests)
        {
            if (!loader.TryLoad(torrent, peer.Address)) continue;
            torrent.Loaded?.Usage.AwaitsPeer = true;
            // A uTP peer listens on the port that it came from, so it need not wait for its own next attempt.
            utp.Request();
            torrent.Connect(peer);
        }
        if (isWanted || _hasPlaceholders)
            foreach (var torrent in torrents.Stored)
                torrent.SetPlaceholder(isWanted);
        _hasPlaceholders = isWanted;
    }
}
