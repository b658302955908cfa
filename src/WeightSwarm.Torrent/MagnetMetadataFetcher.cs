using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>Fetches a magnet link's metadata from peers: the file list and the piece hashes.</summary>
public static class MagnetMetadataFetcher
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(250),
        _searchInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the .torrent, or null if no peer sent it in time. Needs an empty engine, and writes nothing to disk.
    /// Asks <paramref name="peers"/> as well as those from trackers, the DHT and any other sources that the link names.
    /// <paramref name="findPeers"/> looks up their current addresses during a long wait. With
    /// <paramref name="isPrivate"/>, every connection is encrypted.
    /// </summary>
    /// <exception cref="TorrentEngineException">The text is not a magnet link.</exception>
    public static async Task<byte[]?> FindAsync(
        LibtorrentEngine engine, string magnet, bool isPrivate, IReadOnlyList<IPEndPoint> peers,
        Func<CancellationToken, Task<IReadOnlyCollection<IPEndPoint>>>? findPeers, TimeSpan timeout,
        CancellationToken cancellation)
    {
        var torrent = engine.AddMagnet(magnet, isPrivate);
        var refresher = new SeederRefresher(findPeers);
        HashSet<IPEndPoint> named = [];
        for (var waited = TimeSpan.Zero; waited < timeout; waited += _pollInterval)
        {
            // The first search may run before any DHT node is known, and the engine would wait minutes for the next.
            if (waited.Ticks % _searchInterval.Ticks == 0)
            {
                torrent.Announce();
                named.Clear();
            }
            if (waited >= _searchInterval)
                await refresher.UpdateAsync((long)waited.TotalMilliseconds, cancellation).ConfigureAwait(false);
            foreach (var peer in peers.Concat(refresher.Found))
                if (named.Add(peer)) torrent.Connect(peer);
            await Task.Delay(_pollInterval, cancellation).ConfigureAwait(false);
            if (torrent.GetMetainfo() is { Length: > 0 } metainfo) return metainfo;
        }
        return null;
    }
}
