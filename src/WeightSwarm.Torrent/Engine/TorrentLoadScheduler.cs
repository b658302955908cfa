using System.Net;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Drives the on-demand loading and unloading of torrents from peers' handshakes and a timer.</summary>
internal sealed class TorrentLoadScheduler : IDisposable
{
    private readonly Lock _updating = new();
    private readonly TorrentMemoryLimits _limits;
    private readonly ITimer _timer;
    private bool _isDisposed;

    public TorrentLoadScheduler(NativeTorrentSession session, TorrentTable torrents, TorrentMemoryLimits limits)
    {
        Loader = new TorrentLoader(torrents, limits);
        FoundPeers = new FoundPeerConnector(Loader, limits);
        session.HandleUnknownTorrents(OnUnknownTorrent, torrents.ResolveObfuscatedHash);
        _limits = limits;
        _timer = limits.Time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        SetTimer();
    }

    public TorrentLoader Loader { get; }

    public FoundPeerConnector FoundPeers { get; }

    public void Dispose()
    {
        Volatile.Write(ref _isDisposed, true);
        _timer.Dispose();
    }

    private void OnUnknownTorrent(string infoHash, IPEndPoint peer)
    {
        if (Volatile.Read(ref _isDisposed)) return;
        Loader.OnHandshake(infoHash, peer.Address);
        if (Loader.IsOverSoftLimit) ThreadPool.QueueUserWorkItem(_ => Update());
    }

    private void SetTimer() => _timer.Change(_limits.AlignDelay(_limits.IdleTimeout / 30), Timeout.InfiniteTimeSpan);

    private void OnTimer()
    {
        Update();
        SetTimer();
    }

    private void Update()
    {
        if (!_updating.TryEnter()) return;
        try
        {
            FoundPeers.Update();
            Loader.Update();
        }
        catch (Exception error) when (error is TorrentEngineException or ObjectDisposedException)
        {
            // A torrent or the engine was closed during the pass. The next pass starts from the current state.
        }
        finally
        {
            _updating.Exit();
        }
    }
}
