using System.Net;
using System.Runtime.InteropServices;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Drives the on-demand loading and unloading of torrents from libtorrent's alerts and a timer.</summary>
internal sealed class TorrentLoadScheduler : IDisposable
{
    private readonly Lock _updating = new();
    private readonly TorrentTable _torrents;
    private readonly InfoHashOnlyTorrentManager _placeholders;
    private readonly ITimer _timer;
    private bool _isDisposed;

    public TorrentLoadScheduler(
        NativeTorrentSession session, TorrentTable torrents, OutgoingUtpToggle utp, TorrentMemoryLimits limits)
    {
        _torrents = torrents;
        Loader = new TorrentLoader(torrents, limits);
        Announcer = new IdleTorrentAnnouncer(session, torrents, Loader, limits);
        _placeholders = new InfoHashOnlyTorrentManager(torrents, Loader, utp, limits);
        session.HandleUnknownTorrents(OnUnknownTorrent);
        var interval = limits.IdleTimeout / 30;
        _timer = limits.Time.CreateTimer(_ => Update(), null, interval, interval);
    }

    public TorrentLoader Loader { get; }

    public IdleTorrentAnnouncer Announcer { get; }

    /// <summary>Handles libtorrent's alerts about incoming peers and DHT results, and ignores all others.</summary>
    public void Observe(in NativeAlert alert)
    {
        switch (alert.Type)
        {
            case NativeAlertType.PeerAccepted:
                _placeholders.OnAccepted(ReadPeer(in alert).Address);
                break;
            case NativeAlertType.PeerAttached when _torrents.FindByPlaceholder(alert.Tag) is { } torrent:
                _placeholders.OnPlaceholderReached(torrent, ReadPeer(in alert));
                break;
            case NativeAlertType.PeerAttached:
                _placeholders.OnNamed(ReadPeer(in alert).Address);
                break;
            case NativeAlertType.DhtPeers:
                Announcer.OnPeersFound(Convert.ToHexStringLower(alert.DhtKey), alert.ReadDhtPeers());
                break;
        }
    }

    public void Dispose()
    {
        Volatile.Write(ref _isDisposed, true);
        _timer.Dispose();
    }

    private static IPEndPoint ReadPeer(in NativeAlert alert) =>
        MemoryMarshal.Read<NativeEndpoint>(alert.Data.Bytes).ToEndPoint();

    private void OnUnknownTorrent(string infoHash, IPEndPoint peer)
    {
        if (Volatile.Read(ref _isDisposed)) return;
        _placeholders.OnNamed(peer.Address);
        Loader.OnHandshake(infoHash, peer.Address);
        if (Loader.IsOverSoftLimit) ThreadPool.QueueUserWorkItem(_ => Update());
    }

    private void Update()
    {
        if (!_updating.TryEnter()) return;
        try
        {
            _placeholders.Update();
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
