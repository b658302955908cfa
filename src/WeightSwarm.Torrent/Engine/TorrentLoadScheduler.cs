using System.Net;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Drives the on-demand loading and unloading of torrents from libtorrent's alerts and a timer.</summary>
internal sealed class TorrentLoadScheduler : IDisposable
{
    private readonly Lock _updating = new();
    private readonly TorrentMemoryLimits _limits;
    private readonly ITimer _timer;
    private bool _isDisposed;

    public TorrentLoadScheduler(NativeTorrentSession session, TorrentTable torrents, TorrentMemoryLimits limits)
    {
        Loader = new TorrentLoader(torrents, limits);
        Announcer = new IdleTorrentAnnouncer(session, torrents, Loader, limits);
        session.HandleUnknownTorrents(OnUnknownTorrent, torrents.ResolveObfuscatedHash);
        _limits = limits;
        _timer = limits.Time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        SetTimer();
    }

    public TorrentLoader Loader { get; }

    public IdleTorrentAnnouncer Announcer { get; }

    /// <summary>Handles libtorrent's alerts about DHT results, and ignores all others.</summary>
    public void Observe(in NativeAlert alert)
    {
        if (alert.Type == NativeAlertType.DhtPeers)
            Announcer.OnPeersFound(Convert.ToHexStringLower(alert.DhtKey), alert.ReadDhtPeers());
    }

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
            Announcer.Update();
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
