using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>When and for whom a loaded torrent was last used, which decides when to unload it.</summary>
internal sealed class TorrentActivityTracker(TimeProvider time)
{
    private long _activeAt = time.GetTimestamp(), _fetchingAt = time.GetTimestamp(), _transferred;

    /// <summary>The address of the peer for which the torrent was loaded; null if it was not for a peer.</summary>
    public IPAddress? Requester { get; set; }

    /// <summary>The payload bytes sent and received before the torrent was last loaded.</summary>
    public long EarlierBytes { get; set; }

    /// <summary>Whether the torrent has had pieces to download since it was loaded.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>The time since the last transfer or request.</summary>
    public TimeSpan IdleTime => time.GetElapsedTime(Volatile.Read(ref _activeAt));

    /// <summary>The time since the torrent last had pieces left to download.</summary>
    public TimeSpan SinceFetching => time.GetElapsedTime(Volatile.Read(ref _fetchingAt));

    /// <summary>Whether the torrent had sent or received any payload at the last <see cref="OnStatus"/>.</summary>
    public bool HasTransferred => _transferred > 0;

    public void Touch() => Volatile.Write(ref _activeAt, time.GetTimestamp());

    public void OnFetching()
    {
        HasFetched = true;
        Volatile.Write(ref _fetchingAt, time.GetTimestamp());
    }

    /// <summary>
    /// Records the torrent's latest status, to detect transfer activity. The status's byte totals include
    /// <see cref="EarlierBytes"/>.
    /// </summary>
    public void OnStatus(TorrentStatus status)
    {
        var transferred = status.TotalDownloadedBytes + status.TotalUploadedBytes - EarlierBytes;
        if (transferred != _transferred) Touch();
        _transferred = transferred;
    }
}
