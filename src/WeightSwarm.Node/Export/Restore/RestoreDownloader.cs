using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Connects the torrent identified by <paramref name="key"/> to the nodes that store the model. Returns true if a
/// wanted slice has too few online holders, so that the download origin is needed as well.
/// </summary>
internal delegate Task<bool> RestoreSourceConnector(string key, CancellationToken cancellation);

/// <summary>A .torrent to download, with a priority for each piece: 1 if it is wanted, otherwise 0.</summary>
internal sealed record RestoreTorrent(string Name, byte[] Metainfo, byte[] Priorities)
{
    /// <summary>The wanted files of a catalogued model; null for a magnet link, which has no manifest.</summary>
    public RestoreFileSelection? Selection { get; init; }

    public IReadOnlyList<string> Trackers { get; init; } = [];
}

/// <summary>
/// Downloads the files selected for a restore into a staging folder, using a separate torrent engine, until it
/// completes, the disk fails or it stalls. Periodically saves which pieces are verified.
/// </summary>
internal sealed class RestoreDownloader(
    ITorrentEngine engine, RestoreTorrent torrent, RestoreStagingFolder staging, Clock clock,
    Action<RestoreProgress> report)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200),
        _shortPollInterval = TimeSpan.FromMilliseconds(50), _saveTimeout = TimeSpan.FromSeconds(3);
    private const long ConnectIntervalMs = 1_000, FirstSaveMs = 1_000, MaxSaveIntervalMs = 20_000;

    private readonly TorrentPeerUnbanScheduler _bans = new();
    private string _key = "";
    private bool _isChecked;
    private long _connectAtMs, _saveAtMs, _saveGapMs = FirstSaveMs;

    private enum DownloadAttemptOutcome { Done, Stalled, LiftBans }

    /// <summary>The web seed for the model's download origin; null to download from peers only.</summary>
    public WebSeedAttacher? Origin { get; set; }

    public bool IsPrivate { get; set; }

    /// <summary>
    /// The sliding window through which pieces are streamed to the CLI; null to keep them in the staging folder.
    /// </summary>
    public DownloadedPieceBuffer? Buffer { get; init; }

    /// <summary>Hashes the files as they arrive, for which they are downloaded in order; may be null.</summary>
    public ArrivingFileHasher? Hasher { get; init; }

    /// <summary>Payload bytes received, including data that was discarded.</summary>
    public long FetchedBytes { get; private set; }

    /// <summary>The number of connected peers at the last poll.</summary>
    public int Peers { get; private set; }

    /// <summary>Whether a source recently sent a piece that failed its hash check.</summary>
    public bool ReceivedCorruptPiece => _bans.MayHaveBans;

    /// <summary>
    /// Runs the download. Returns true once every wanted piece is written, or false if no data arrives for
    /// <paramref name="timeout"/>. Verified pieces are saved on cancellation.
    /// </summary>
    /// <exception cref="CommandException">The disk is full or faulty.</exception>
    public async Task<bool> RunAsync(RestoreSourceConnector sources, TimeSpan timeout, CancellationToken cancellation)
    {
        var poller = new TorrentPoller(engine, clock, CreateError, _bans.OnPieceFailed);
        DownloadAttemptOutcome end;
        do end = await RunRoundAsync(poller, sources, timeout, cancellation);
        while (end == DownloadAttemptOutcome.LiftBans);
        return end == DownloadAttemptOutcome.Done;
    }

    private async Task<DownloadAttemptOutcome> RunRoundAsync(
        TorrentPoller poller, RestoreSourceConnector sources, TimeSpan timeout, CancellationToken cancellation)
    {
        _isChecked = false;
        _key = await engine.AddAsync(new TorrentSpec
        {
            Metainfo = torrent.Metainfo,
            SaveFolder = staging.Files,
            PiecePriorities = Buffer is null ? torrent.Priorities : await Buffer.FillWindowAsync(cancellation),
            VerifiedPieces = Buffer is not null ? new bool[torrent.Priorities.Length]
                : torrent.Selection is { } selection ? staging.LoadVerified(selection.Content.Metainfo) ?? [] : [],
            Private = IsPrivate,
            Sequential = Hasher is not null,
            Trackers = torrent.Trackers,
        }, cancellation);
        try
        {
            return await PollUntilDoneAsync(poller, sources, new StallDetector(clock, timeout), cancellation);
        }
        finally
        {
            await SaveAtEndAsync();
            await engine.RemoveAsync(_key, CancellationToken.None);
            Origin?.Dispose();
        }
    }

    private async Task<DownloadAttemptOutcome> PollUntilDoneAsync(
        TorrentPoller poller, RestoreSourceConnector sources, StallDetector stall, CancellationToken cancellation)
    {
        _saveAtMs = clock.Now.MonotonicMs + _saveGapMs;
        var earlier = FetchedBytes;
        await foreach (var status in poller.PollAsync(
            _key, Buffer is null && Hasher is null ? _pollInterval : _shortPollInterval, _ => false, cancellation))
        {
            (FetchedBytes, Peers) = (earlier + status.TotalDownloadedBytes, status.Peers);
            _isChecked = status.State is not TorrentState.Checking;
            report(new RestoreProgress(
                _isChecked ? "fetching" : "checking", status.TotalWantedDoneBytes, status.TotalWantedBytes,
                status.Peers, status.DownloadBytesPerSecond, ""));
            if (Buffer is not null && _isChecked) await Buffer.ForwardAsync(engine, status, cancellation);
            if (Buffer?.IsComplete ?? TorrentPoller.IsComplete(status)) break;
            if (_isChecked) Hasher?.Advance(await engine.GetPiecesAsync(_key, cancellation));
            var sent = Buffer?.SentBytes;
            if (_bans.ShouldLift(
                status.TotalDownloadedBytes, sent ?? status.TotalWantedDoneBytes, clock.Now.MonotonicMs))
                return DownloadAttemptOutcome.LiftBans;
            // No data arrives while the folder is being hashed or the command is busy, however long that takes.
            if (_isChecked && stall.IsStalled(status.TotalDownloadedBytes + (sent ?? 0)))
                return DownloadAttemptOutcome.Stalled;
            await ConnectAsync(sources, cancellation);
            await SaveIfDueAsync(cancellation);
        }
        return DownloadAttemptOutcome.Done;
    }

    private async Task ConnectAsync(RestoreSourceConnector sources, CancellationToken cancellation)
    {
        if (clock.Now.MonotonicMs < _connectAtMs) return;
        // The engine dials no peer while it checks the folder.
        if (_isChecked) _connectAtMs = clock.Now.MonotonicMs + ConnectIntervalMs;
        var needsOrigin = await sources(_key, cancellation);
        if (Origin is not null && torrent.Selection is { } selection)
            await Origin.UpdateAsync(_key, selection.Content, _isChecked && needsOrigin, cancellation);
    }

    /// <summary>
    /// Saves progress at intervals that grow to 20 seconds, which limits how much is downloaded again after a crash.
    /// </summary>
    private async Task SaveIfDueAsync(CancellationToken cancellation)
    {
        if (!_isChecked || Buffer is not null || clock.Now.MonotonicMs < _saveAtMs) return;
        try
        {
            await SaveAsync(cancellation);
        }
        catch (TorrentEngineException)
        {
            // A file error occurred. The last saved progress is still valid, and the engine's status reports the error.
            return;
        }
        _saveGapMs = Backoff.Compute(_saveGapMs, 1, MaxSaveIntervalMs);
        _saveAtMs = clock.Now.MonotonicMs + _saveGapMs;
    }

    private async Task SaveAsync(CancellationToken cancellation)
    {
        // Get the verified pieces before flushing, so that the saved progress never claims unwritten data.
        var verified = await engine.GetPiecesAsync(_key, cancellation);
        await engine.FlushAsync(_key, cancellation);
        if (verified is not null) staging.SaveVerified(verified);
    }

    private async Task SaveAtEndAsync()
    {
        if (!_isChecked || Buffer is not null) return;
        using var timeout = new CancellationTokenSource(_saveTimeout, clock.Time);
        try
        {
            await SaveAsync(timeout.Token);
        }
        catch (Exception e) when (e is IOException or TorrentEngineException or OperationCanceledException)
        {
            // The disk is full or faulty. The last saved progress is still valid, and the first failure reports the
            // cause.
        }
    }

    private CommandException CreateError(TorrentFileError error) =>
        staging.CreateWriteError(error.File.Length > 0 ? error.File : "a file", error.Message, error.NoSpace);

    /// <summary>Detects that no data has arrived for too long.</summary>
    private sealed class StallDetector(Clock clock, TimeSpan timeout)
    {
        private long _bytes = -1;
        private long _sinceMs;

        public bool IsStalled(long bytes)
        {
            var now = clock.Now.MonotonicMs;
            if (bytes != _bytes) (_bytes, _sinceMs) = (bytes, now);
            return now - _sinceMs > timeout.TotalMilliseconds;
        }
    }
}
