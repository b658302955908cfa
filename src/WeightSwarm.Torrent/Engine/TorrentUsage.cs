using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>When and for whom a loaded torrent was last used, which decides when to unload it.</summary>
internal sealed class TorrentUsage(TimeProvider time)
{
    private long _activeAt = time.GetTimestamp(), _fetchingAt = time.GetTimestamp(), _transferred;

    /// <summary>The address of the peer for which the torrent was loaded; null if it was not for a peer.</summary>
    public IPAddress? Requester { get; set; }

    /// <summary>Whether a peer is expected to dial again, which may take it a few minutes.</summary>
    public bool AwaitsPeer { get; set; }

    /// <summary>The timestamp at which its turn at the tree budget ended; null if it has not.</summary>
    public long? TurnEndedAt { get; set; }

    /// <summary>The time since the last transfer or request.</summary>
    public TimeSpan Quiet => time.GetElapsedTime(Volatile.Read(ref _activeAt));

    /// <summary>The time since pieces were last wanted.</summary>
    public TimeSpan SinceFetching => time.GetElapsedTime(Volatile.Read(ref _fetchingAt));

    public void Touch() => Volatile.Write(ref _activeAt, time.GetTimestamp());

    /// <summary>Records that pieces are wanted now.</summary>
    public void OnFetching() => Volatile.Write(ref _fetchingAt, time.GetTimestamp());

    public void OnStatus(TorrentStatus status)
    {
        var transferred = status.TotalDownloadedBytes + status.TotalUploadedBytes;
        if (transferred != _transferred) Touch();
        _transferred = transferred;
    }
}
