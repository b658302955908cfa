using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>A libtorrent torrent together with the engine's own state for it.</summary>
internal sealed class EngineTorrent
{
    private readonly Lock _lock = new();
    private readonly bool[] _announced;
    private volatile bool _removing;
    private bool _checking = true;
    private bool _finishedWhileChecking;
    private string _error = "";

    public EngineTorrent(NativeTorrent native, string key, int pieces, TorrentSpec spec)
    {
        Native = native;
        Key = key;
        ReadOnly = spec.ReadOnly;
        AdditionId = spec.AdditionId;
        _announced = new bool[pieces];
    }

    public NativeTorrent Native { get; }
    public string Key { get; }
    public bool ReadOnly { get; }
    public long AdditionId { get; }
    public int Pieces => _announced.Length;

    public FlushWaitQueue Flushes { get; } = new();
    public TaskCompletionSource Removed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the torrent is being removed, in which case failing calls are expected.</summary>
    public bool IsRemoving => _removing;

    /// <summary>The error that stopped the torrent; empty if there is none.</summary>
    public string Error
    {
        get
        {
            lock (_lock)
                return _error;
        }
    }

    public void MarkRemoving() => _removing = true;

    /// <summary>Starts a full recheck of the files, after which every verified piece is reported again.</summary>
    public void StartCheck()
    {
        lock (_lock)
        {
            _checking = true;
            _finishedWhileChecking = false;
            _error = "";
            Array.Clear(_announced);
        }
    }

    /// <summary>
    /// Ends a check of the torrent's files. Returns the verified pieces to report to callers, and whether a
    /// torrent-finished event was deferred.
    /// </summary>
    public (List<int> Pieces, bool Finished) EndCheck(bool[] have)
    {
        lock (_lock)
        {
            _checking = false;
            return (CollectUnannounced(have), _finishedWhileChecking);
        }
    }

    /// <summary>
    /// Whether a verified piece should be reported to callers now. While the files are being checked, reports wait
    /// until the check ends.
    /// </summary>
    public bool TryAnnounce(int piece)
    {
        lock (_lock)
        {
            if (_checking || _announced[piece])
                return false;
            return _announced[piece] = true;
        }
    }

    /// <summary>Returns the downloaded pieces that went unreported because libtorrent dropped alerts.</summary>
    public List<int> CatchUp(bool[] have)
    {
        lock (_lock)
            return _checking ? [] : CollectUnannounced(have);
    }

    /// <summary>Records that the download has finished. Returns true if the event should be published now.</summary>
    public bool Finish()
    {
        lock (_lock)
        {
            _finishedWhileChecking |= _checking;
            return !_checking;
        }
    }

    /// <summary>Records that the torrent has stopped. Returns true for the first report.</summary>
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
    public void Fail(Exception error)
    {
        Flushes.Fail(error);
    }

    public TorrentStatus GetStatus()
    {
        var native = Native.GetStatus();
        var stopped = native.ErrorCode != 0 || native.IsStopped(ReadOnly);
        var error = Error is { Length: > 0 } known ? known : native.GetErrorText();
        return new TorrentStatus(
            Key, stopped ? TorrentState.Error : (TorrentState)native.State, stopped ? error : "", native.Peers,
            native.DownloadRate, native.UploadRate, native.TotalWanted, native.TotalWantedDone,
            native.TotalDownloaded, native.TotalUploaded);
    }

    /// <inheritdoc cref="ITorrentEngine.FlushAsync" />
    public async Task FlushAsync(CancellationToken cancellation)
    {
        var done = Flushes.Enqueue();
        await Task.Run(Native.Flush, CancellationToken.None).ConfigureAwait(false);
        await done.WaitAsync(cancellation).ConfigureAwait(false);
        ThrowIfStopped();
    }

    // After a file error, verified pieces may not have reached the files.
    private void ThrowIfStopped()
    {
        if (Error is { Length: > 0 } error)
            throw new TorrentEngineException(
                $"Torrent {Key} has stopped: {error}. Remove the cause, then check it again.");
    }

    private List<int> CollectUnannounced(bool[] have)
    {
        var found = new List<int>();
        for (var piece = 0; piece < have.Length; piece++)
        {
            if (!have[piece] || _announced[piece])
                continue;
            _announced[piece] = true;
            found.Add(piece);
        }
        return found;
    }
}
