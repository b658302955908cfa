using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Downloads;

/// <summary>
/// Downloads the only torrent of a <see cref="TorrentFetch"/>, for a restore, an <c>add</c> or a mirror. Lifts peer
/// bans, saves progress and detects a stall. A subclass says where the data goes.
/// </summary>
public abstract class TorrentDownloadLoop(TorrentFetch fetch, Clock clock)
{
    private const long ConnectIntervalMs = 1_000, FirstSaveMs = 1_000, MaxSaveIntervalMs = 20_000;
    private const int MaxRechecks = 3;

    private static readonly TimeSpan _saveTimeout = TimeSpan.FromSeconds(3), _eventTimeout = TimeSpan.FromSeconds(3);

    private readonly TorrentPeerUnbanScheduler _bans = new();
    private readonly TaskCompletionSource<TorrentFileError> _fileError = new();
    private Task? _reading;
    private bool _isChecked;
    private long _connectAtMs, _saveAtMs, _saveGapMs = FirstSaveMs, _doneBytes = -1, _progressAtMs;
    private long _movedAtMs, _doneAtRecheck = -1;
    private int _rechecks;

    private enum RoundOutcome { Done, Stalled, AddAgain }

    /// <summary>Payload bytes received, including data that was discarded.</summary>
    public long FetchedBytes { get; private set; }

    /// <summary>The number of connected peers at the last poll.</summary>
    public int Peers { get; private set; }

    /// <summary>Whether a source recently sent a piece that failed its hash check.</summary>
    public bool ReceivedCorruptPiece => _bans.MayHaveBans;

    /// <summary>The time since the download last advanced or hashed its files.</summary>
    public long IdleMs => clock.Now.MonotonicMs - _progressAtMs;

    /// <summary>The engine and its sources.</summary>
    protected TorrentFetch Fetch => fetch;

    /// <summary>The time since any payload arrived, even if it completed no piece.</summary>
    protected long SilentMs => clock.Now.MonotonicMs - _movedAtMs;

    /// <summary>The temporary engine, whose events only this loop reads.</summary>
    protected ITorrentEngine Engine => fetch.Engine;

    /// <summary>How often <see cref="OnStatusAsync"/> is called.</summary>
    protected abstract TimeSpan PollInterval { get; }

    /// <summary>Where progress is saved; null if the download cannot be resumed.</summary>
    protected abstract VerifiedPieceFile? SavedPieces { get; }

    /// <summary>The bytes passed on so far, if pieces are forwarded instead of kept; otherwise null.</summary>
    protected virtual long? ForwardedBytes => null;

    /// <summary>Whether to remove the torrent and add it again, which closes its connections.</summary>
    protected virtual bool MustAddAgain => false;

    /// <summary>
    /// Returns true once the download is complete, or false if no data arrives for <paramref name="timeout"/>. Progress
    /// is saved on cancellation too. A file error throws the result of <see cref="CreateError"/>.
    /// </summary>
    protected async Task<bool> RunAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        _reading ??= ReadEventsAsync();
        while (true)
        {
            // Adding the torrent again is the only way to lift its bans.
            _isChecked = false;
            var spec = await CreateSpecAsync(cancellation) with { Private = fetch.IsPrivate };
            var key = await Engine.AddAsync(spec, cancellation);
            try
            {
                var outcome = await PollAsync(key, timeout, cancellation);
                if (outcome != RoundOutcome.AddAgain) return outcome == RoundOutcome.Done;
            }
            finally
            {
                await SaveAtEndAsync(key);
                await Engine.RemoveAsync(key, CancellationToken.None);
                fetch.OnRemoved();
            }
        }
    }

    /// <summary>Whether the engine has every wanted piece.</summary>
    protected static bool IsComplete(TorrentStatus status) =>
        status.State is TorrentState.Finished or TorrentState.Seeding;

    /// <summary>Describes the torrent with its saved progress, each time it is added to the engine.</summary>
    protected abstract Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation);

    /// <summary>Reports progress, and returns whether the download is complete. Throws to stop it.</summary>
    protected abstract Task<bool> OnStatusAsync(string key, TorrentStatus status, CancellationToken cancellation);

    /// <summary>Describes an error that stopped the torrent. Its file name is empty if unknown.</summary>
    protected abstract Exception CreateError(TorrentFileError error);

    /// <summary>Called on another thread when a piece has failed its hash check.</summary>
    protected virtual void OnPieceFailed(int piece)
    {
    }

    private async Task<RoundOutcome> PollAsync(string key, TimeSpan timeout, CancellationToken cancellation)
    {
        var earlierBytes = FetchedBytes;
        var movedBytes = -1L;
        _saveAtMs = clock.Now.MonotonicMs + _saveGapMs;
        using var timer = new PeriodicTimer(PollInterval, clock.Time);
        while (true)
        {
            var status = await ReadStatusAsync(key, cancellation);
            if (status.HasHashConflict) return PrepareRecheck(key, status);
            (FetchedBytes, Peers) = (earlierBytes + status.TotalDownloadedBytes, status.Peers);
            _isChecked = status.State != TorrentState.Checking;
            var doneBytes = ForwardedBytes ?? status.TotalWantedDoneBytes;
            if (!_isChecked || doneBytes > _doneBytes)
                (_doneBytes, _progressAtMs) = (doneBytes, clock.Now.MonotonicMs);
            // No data arrives while the folder is being hashed, however long that takes.
            if (!_isChecked || status.TotalDownloadedBytes != movedBytes)
                (movedBytes, _movedAtMs) = (status.TotalDownloadedBytes, clock.Now.MonotonicMs);
            var isStalled = SilentMs > timeout.TotalMilliseconds;
            if (await OnStatusAsync(key, status, cancellation)) return RoundOutcome.Done;

            var nowMs = clock.Now.MonotonicMs;
            if (MustAddAgain || _bans.ShouldLift(status.TotalDownloadedBytes, doneBytes, nowMs))
                return RoundOutcome.AddAgain;
            if (isStalled) return RoundOutcome.Stalled;

            if (nowMs >= _connectAtMs) await ConnectAsync(key, cancellation);
            if (nowMs >= _saveAtMs && _isChecked) await SaveAndRescheduleAsync(key, cancellation);
            await timer.WaitForNextTickAsync(cancellation);
        }
    }

    // Until a file's piece hashes have arrived, as after a magnet link, libtorrent checks the whole file when its last
    // piece arrives, and blames the torrent if an earlier piece was corrupt. Hashing the folder skips such a piece, so
    // only a torrent that is really inconsistent keeps failing without progress.
    private RoundOutcome PrepareRecheck(string key, TorrentStatus status)
    {
        if (_doneBytes > _doneAtRecheck) (_doneAtRecheck, _rechecks) = (_doneBytes, 0);
        if (++_rechecks > MaxRechecks)
            throw CreateError(new TorrentFileError(key, File: "", status.Error, NoSpace: false));
        _isChecked = false;
        SavedPieces?.Delete();
        return RoundOutcome.AddAgain;
    }

    private async Task<TorrentStatus> ReadStatusAsync(string key, CancellationToken cancellation)
    {
        if (_reading!.IsFaulted) await _reading;
        var status = await Engine.GetStatusAsync(key, cancellation)
            ?? throw new TorrentEngineException("the torrent was removed during the download");
        if (status.HasHashConflict) return status;
        if (!_fileError.Task.IsCompleted && status.State != TorrentState.Error) return status;
        try
        {
            // The error state may be visible before the event that names the file and says whether the disk is full.
            throw CreateError(await _fileError.Task.WaitAsync(_eventTimeout, clock.Time, cancellation));
        }
        catch (TimeoutException)
        {
            throw CreateError(new TorrentFileError(key, File: "", status.Error, NoSpace: false));
        }
    }

    private async Task ConnectAsync(string key, CancellationToken cancellation)
    {
        // The engine dials no peer while it checks the folder.
        if (_isChecked) _connectAtMs = clock.Now.MonotonicMs + ConnectIntervalMs;
        await fetch.ConnectAsync(key, _isChecked ? _doneBytes : null, IdleMs, cancellation);
    }

    private async Task SaveAndRescheduleAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await SaveAsync(key, cancellation);
        }
        catch (TorrentEngineException)
        {
            // A file error occurred. The last saved progress is still valid, and the engine's status reports the error.
            return;
        }
        _saveGapMs = Backoff.Compute(_saveGapMs, 1, MaxSaveIntervalMs);
        _saveAtMs = clock.Now.MonotonicMs + _saveGapMs;
    }

    private async Task SaveAtEndAsync(string key)
    {
        if (!_isChecked) return;
        using var timeout = new CancellationTokenSource(_saveTimeout, clock.Time);
        try
        {
            await SaveAsync(key, timeout.Token);
        }
        catch (Exception e) when (Disk.IsError(e) || e is TorrentEngineException or OperationCanceledException)
        {
            // The last saved progress is still valid, and the first failure reports the cause.
        }
    }

    private async Task SaveAsync(string key, CancellationToken cancellation)
    {
        if (SavedPieces is not { } file) return;
        // Get the verified pieces before flushing, so that the saved progress never claims unwritten data.
        var verified = await Engine.GetPiecesAsync(key, cancellation);
        // A download may wait days for a seeder, and must let its disk sleep.
        if (verified is null || file.IsCurrent(verified)) return;
        await Engine.FlushAsync(key, cancellation);
        file.Save(verified);
    }

    private async Task ReadEventsAsync()
    {
        await foreach (var engineEvent in Engine.ReadEventsAsync(CancellationToken.None))
            if (engineEvent is TorrentFileError { Message: not TorrentStatus.HashConflict } error)
                _fileError.TrySetResult(error);
            else if (engineEvent is PieceHashFailed failed)
            {
                OnPieceFailed(failed.Piece);
                _bans.OnPieceFailed();
            }
    }
}
