using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>A torrent that is loaded in libtorrent, with its managed state. Each reload creates a new one.</summary>
internal sealed class LoadedTorrent(
    NativeTorrent native, RegisteredTorrent owner, TorrentSpec spec, TorrentMemoryLimits limits)
{
    private readonly Lock _lock = new();
    private readonly bool[] _reported = new bool[owner.Pieces];
    private int _removing;
    private long _removedAt = long.MaxValue;
    private bool _isFrozen;
    private bool _checking = true;
    private bool _finishedWhileChecking;
    private string _error = "";

    public NativeTorrent Native { get; } = native;
    public RegisteredTorrent Owner { get; } = owner;
    public TorrentActivityTracker Usage { get; } = new(limits.Time);
    public string Key => Owner.Key;
    public bool ReadOnly { get; } = spec.ReadOnly;
    public long AdditionId { get; } = spec.AdditionId;
    public int Pieces => _reported.Length;

    /// <summary>The number of pieces downloaded since the torrent was loaded.</summary>
    public int FetchedPieces { get; private set; }

    public FlushWaitQueue Flushes { get; } = new();
    public TaskCompletionSource Removed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the torrent is being removed, in which case failing calls are expected.</summary>
    public bool IsRemoving => Volatile.Read(ref _removing) != 0;

    /// <summary>
    /// Whether the removal has been waiting for a disk for over 10 s. Its memory then no longer counts against the
    /// limits, or it would keep the torrents on every other disk from loading.
    /// </summary>
    public bool IsAbandoned => Volatile.Read(ref _removedAt) is var at and not long.MaxValue
        && limits.Time.GetElapsedTime(at) > TimeSpan.FromSeconds(10);

    /// <summary>The error that stopped the torrent; empty if there is none.</summary>
    public string Error
    {
        get
        {
            lock (_lock)
                return _error;
        }
    }

    /// <summary>Whether the torrent's files are being checked.</summary>
    public bool IsChecking
    {
        get
        {
            lock (_lock)
                return _checking;
        }
    }

    /// <summary>
    /// Marks pieces as verified, so that no <see cref="PieceVerified"/> is raised for them. Call before adding the
    /// torrent to libtorrent.
    /// </summary>
    public void MarkVerified(RunLengthPieceMap have, bool checksFiles)
    {
        have.ToFlags().CopyTo(_reported, 0);
        _checking = checksFiles;
    }

    /// <summary>Whether any piece is wanted but not yet verified.</summary>
    public bool HasMissingPieces(RunLengthPieceMap priorities)
    {
        lock (_lock)
            return priorities.HasSetPieceMissingFrom(_reported);
    }

    /// <summary>
    /// Prepares for unloading: stops piece-verified events and returns the pieces reported so far. Returns null while
    /// the files are being checked, or if an error may have prevented verified pieces from being written.
    /// </summary>
    public RunLengthPieceMap? TryFreeze()
    {
        lock (_lock)
        {
            if (_checking || (_error.Length > 0 && Usage.HasFetched))
                return null;
            _isFrozen = true;
            return RunLengthPieceMap.Encode(_reported);
        }
    }

    /// <summary>Removes the torrent from libtorrent. The task completes when its files are closed.</summary>
    public Task RemoveAsync()
    {
        if (Interlocked.Exchange(ref _removing, 1) == 0)
        {
            Volatile.Write(ref _removedAt, limits.Time.GetTimestamp());
            Native.Remove();
            Fail(new TorrentEngineException($"Torrent {Key} was removed."));
        }
        return Removed.Task;
    }

    /// <summary>
    /// Records that libtorrent has checked the torrent's files. Returns the verified pieces to report, and whether the
    /// download finished during the check, in which case <see cref="TorrentFinished"/> must be raised now.
    /// </summary>
    public (List<int> Pieces, bool Finished) EndCheck(bool[] have)
    {
        lock (_lock)
        {
            _checking = false;
            for (var piece = 0; piece < have.Length; piece++)
                _reported[piece] &= have[piece];
            return (CollectUnreported(have), _finishedWhileChecking);
        }
    }

    /// <summary>
    /// Marks a piece as reported, and returns true if the caller must raise <see cref="PieceVerified"/>. Returns false
    /// for a repeat, during an unload, or during a check, which reports its pieces when it ends.
    /// </summary>
    public bool TryMarkReported(int piece)
    {
        lock (_lock)
        {
            if (_checking || _isFrozen || _reported[piece])
                return false;
            FetchedPieces++;
            return _reported[piece] = true;
        }
    }

    /// <summary>Returns the downloaded pieces that went unreported because libtorrent dropped alerts.</summary>
    public List<int> CatchUp(bool[] have)
    {
        lock (_lock)
            return _checking || _isFrozen ? [] : CollectUnreported(have);
    }

    /// <summary>
    /// Records that the download has finished. Returns true if <see cref="TorrentFinished"/> must be raised now. While
    /// the files are being checked it returns false, and the event is raised after <see cref="EndCheck"/>.
    /// </summary>
    public bool Finish()
    {
        lock (_lock)
        {
            _finishedWhileChecking |= _checking;
            return !_checking;
        }
    }

    /// <summary>Records the error that stopped the torrent. Returns true if no error was recorded before.</summary>
    public bool Stop(string error)
    {
        lock (_lock)
        {
            var first = _error.Length == 0;
            _error = error;
            return first;
        }
    }

    /// <summary>Fails all current and future calls that wait on this torrent.</summary>
    public void Fail(Exception error) => Flushes.Fail(error);

    public TorrentStatus GetStatus()
    {
        var status = Native.GetStatus();
        var stopped = status.ErrorCode != 0 || status.IsStopped(ReadOnly);
        var error = Error is { Length: > 0 } known ? known : status.GetErrorText();
        return new TorrentStatus(
            Key, stopped ? TorrentState.Error : (TorrentState)status.State, stopped ? error : "", status.Peers,
            status.DownloadRate, status.TotalWanted, status.TotalWantedDone,
            status.TotalDownloaded, status.TotalUploaded);
    }

    public async Task FlushAsync(CancellationToken cancellation)
    {
        var done = Flushes.Enqueue();
        await Task.Run(Native.Flush, CancellationToken.None).ConfigureAwait(false);
        await done.WaitAsync(cancellation).ConfigureAwait(false);
        // After a file error, verified pieces may not have reached the files.
        if (Error is { Length: > 0 } error)
            throw new TorrentEngineException(
                $"Torrent {Key} has stopped: {error}. It stays stopped until its files are checked again.");
    }

    private List<int> CollectUnreported(bool[] have)
    {
        var found = new List<int>();
        for (var piece = 0; piece < have.Length; piece++)
        {
            if (!have[piece] || _reported[piece])
                continue;
            _reported[piece] = true;
            found.Add(piece);
        }
        return found;
    }
}
