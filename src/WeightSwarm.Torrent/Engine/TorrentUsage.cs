using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>What a torrent has been used for since it was loaded, which decides when to unload it.</summary>
internal sealed class TorrentUsage(StoredTorrent? stored, TimeProvider time)
{
    // For each file that has had wanted pieces: its index and its range of pieces. Guarded by the torrent's lock.
    private readonly HashSet<(int File, int Start, int End)> _fetched = [];
    private long _activeAt = time.GetTimestamp(), _fetchingAt = time.GetTimestamp(), _transferred;

    /// <summary>The address of the peer for which the torrent was loaded; null if it was not for a peer.</summary>
    public IPAddress? Requester { get; set; }

    /// <summary>Whether a peer is expected to dial again, which may take it a few minutes.</summary>
    public bool AwaitsPeer { get; set; }

    /// <summary>Whether any piece has been wanted.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>The time since the last transfer or request.</summary>
    public TimeSpan Quiet => time.GetElapsedTime(Volatile.Read(ref _activeAt));

    /// <summary>The time since pieces were last wanted.</summary>
    public TimeSpan SinceFetching => time.GetElapsedTime(_fetchingAt);

    public void Touch() => Volatile.Write(ref _activeAt, time.GetTimestamp());

    /// <summary>Records that pieces are wanted now.</summary>
    public void OnFetching() => _fetchingAt = time.GetTimestamp();

    public void OnStatus(TorrentStatus status)
    {
        var transferred = status.TotalDownloadedBytes + status.TotalUploadedBytes;
        if (transferred != _transferred) Touch();
        _transferred = transferred;
    }

    /// <summary>Records the files for which libtorrent will build Merkle trees.</summary>
    /// <param name="isFetchingIn">Whether a range of pieces, given by start and end, has a wanted one.</param>
    public void OnPrioritiesChanged(Func<int, int, bool> isFetchingIn)
    {
        for (var (file, start) = (0, 0); file < stored?.FilePieces.Count; start += stored.FilePieces[file++])
        {
            var end = start + stored.FilePieces[file];
            if (!isFetchingIn(start, end)) continue;
            HasFetched = true;
            OnFetching();
            Touch();
            // libtorrent needs no tree for a file of one piece.
            if (end - start > 1) _fetched.Add((file, start, end));
        }
    }

    /// <inheritdoc cref="ManagedTorrent.MeasureTrees" />
    public (long All, long Stale) MeasureTrees(Func<int, int, bool> isFetchingIn)
    {
        var (all, stale) = (0L, 0L);
        foreach (var (file, start, end) in _fetched)
        {
            var bytes = TorrentMemoryEstimate.ForTree(stored!, file);
            all += bytes;
            if (!isFetchingIn(start, end)) stale += bytes;
        }
        return (all, stale);
    }
}
