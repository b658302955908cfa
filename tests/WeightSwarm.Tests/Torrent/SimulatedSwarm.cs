using System.Net;

namespace WeightSwarm.Tests.Torrent;

/// <summary>
/// In-memory replacement for the network between simulated engines. Every engine call runs the swarm until no more
/// pieces can be transferred, so results are immediate and deterministic.
/// </summary>
internal sealed class SimulatedSwarm
{
    private readonly List<SimulatedTorrentEngine> _engines = [];
    private readonly Dictionary<string, HashSet<IPEndPoint>> _announced = [];
    private int _lastPort = 20_000;

    /// <summary>Guards all engines of the swarm and their torrents.</summary>
    public Lock Lock { get; } = new();

    public int Join(SimulatedTorrentEngine engine)
    {
        lock (Lock)
        {
            _engines.Add(engine);
            return ++_lastPort;
        }
    }

    public void Leave(SimulatedTorrentEngine engine)
    {
        lock (Lock)
            _engines.Remove(engine);
    }

    public void Announce(ReadOnlyMemory<byte> key, IPEndPoint address)
    {
        var name = Convert.ToHexString(key.Span);
        lock (Lock)
        {
            if (!_announced.TryGetValue(name, out var addresses))
                _announced[name] = addresses = [];
            addresses.Add(address);
        }
    }

    public IReadOnlyList<IPEndPoint> LookUp(ReadOnlyMemory<byte> key)
    {
        lock (Lock)
            return _announced.TryGetValue(Convert.ToHexString(key.Span), out var addresses) ? [.. addresses] : [];
    }

    /// <summary>Returns the engines connected to the given one for a torrent.</summary>
    public IEnumerable<SimulatedTorrentEngine> GetPeers(SimulatedTorrentEngine engine, string key) =>
        _engines.Where(other => other != engine && !engine.IsPaused && !other.IsPaused
            && (engine.Knows(key, other) || other.Knows(key, engine))
            && other.GetTorrent(key) is { Error.Length: 0 });

    /// <summary>Transfers pieces until no engine wants a piece that one of its peers has.</summary>
    public void Run()
    {
        var budgets = _engines.ToDictionary(static engine => engine, static engine => engine.PiecesPerRun);
        while (_engines.Any(engine => budgets[engine] > 0 && TryMoveOne(engine)))
            foreach (var engine in _engines.Where(static engine => engine.Moved))
            {
                budgets[engine]--;
                engine.Moved = false;
            }
    }

    private bool TryMoveOne(SimulatedTorrentEngine engine)
    {
        foreach (var torrent in engine.Torrents)
            foreach (var piece in torrent.GetMissingPieces())
                foreach (var peer in GetPeers(engine, torrent.Key))
                {
                    if (torrent.Rejected.Contains((peer.ListenPort, piece))
                        || !peer.GetTorrent(torrent.Key)!.Have[piece])
                        continue;
                    if (peer.GetTorrent(torrent.Key)!.Serve(piece) is { } bytes)
                        torrent.Receive(peer.ListenPort, piece, bytes);
                    return engine.Moved = true;
                }
        return false;
    }
}
