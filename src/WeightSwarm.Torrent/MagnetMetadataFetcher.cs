using System.Net;
using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Torrent;

/// <summary>Fetches a magnet link's metadata from peers: the file list and the piece hashes.</summary>
public static class MagnetMetadataFetcher
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(250),
        _searchInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the .torrent, or null if no peer sent it in time. Uses a dedicated session and writes nothing to disk.
    /// Asks <paramref name="peers"/> as well as those from trackers, the DHT and any other sources that the link names.
    /// </summary>
    /// <exception cref="TorrentEngineException">The text is not a magnet link.</exception>
    public static async Task<byte[]?> FindAsync(
        TorrentEngineOptions options, string magnet, IReadOnlyList<IPEndPoint> peers, TimeSpan timeout,
        CancellationToken cancellation)
    {
        var created = NetworkInterfaceBinder.CreateSession(options);
        using var session = created.Session;
        using var binder = created.Binder;
        var torrent = session.AddMagnet(tag: 1, magnet);
        for (var left = timeout; left > TimeSpan.Zero; left -= _pollInterval)
        {
            // The first search may run before any DHT node is known, and the engine would wait minutes for the next.
            if ((timeout - left).Ticks % _searchInterval.Ticks == 0) torrent.Announce(externalPort: 0);
            foreach (var peer in peers) torrent.Connect(peer);
            await Task.Delay(_pollInterval, cancellation).ConfigureAwait(false);
            if (torrent.GetMetainfo() is { Length: > 0 } metainfo) return metainfo;
        }
        return null;
    }
}
