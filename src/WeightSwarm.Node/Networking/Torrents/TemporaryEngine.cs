using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Owns an engine for one download or search, and its share of the owner's limits.</summary>
public sealed class TemporaryEngine : IAsyncDisposable
{
    internal TemporaryEngine(ITorrentEngine engine) => Engine = engine;

    /// <summary>The engine, which is closed with this object.</summary>
    public ITorrentEngine Engine { get; }

    internal IDisposable? Share { get; set; }

    /// <summary>Counts the engine's traffic and releases its share at once, and then closes it.</summary>
    public ValueTask DisposeAsync()
    {
        Share?.Dispose();
        Share = null;
        return Engine.DisposeAsync();
    }
}
