using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>
/// Downloads files of a stranger's torrent, and hands each over while the others arrive. Every requested file must have
/// pieces in the torrent, and the engine needs <see cref="EngineSettings"/>.
/// </summary>
internal sealed class CopyTorrentDownload : TorrentDownloadLoop
{
    /// <summary>Disables uploads, because files are moved away without the engine's knowledge.</summary>
    public static readonly ImmutableArray<string> EngineSettings = ["unchoke_slots_limit=0", "allowed_fast_set_size=0"];

    private const long SaveIntervalMs = 20_000, ReportIntervalMs = 200, RetryAfterQuietMs = 20_000;

    private readonly Metainfo _metainfo;
    private readonly CopyRequest _request;
    private readonly Clock _clock;
    private readonly long _totalBytes;
    private readonly ConcurrentDictionary<int, bool> _failedPieces = new();
    private SmallFirstPriorities? _order;
    private byte[] _priorities = [];
    private long _doneBytes, _saveAtMs, _reportAtMs, _activeAtMs;

    // Proving a large file takes minutes, so it runs beside the polling. While it does, it owns the next two fields.
    private Task _handover = Task.CompletedTask;
    private List<StagedFile> _pending = [];
    private bool _hasLostPieces;
    private volatile bool _isRechecking;

    public CopyTorrentDownload(TorrentFetch fetch, Metainfo metainfo, CopyRequest request, Clock clock)
        : base(fetch, clock)
    {
        (_metainfo, _request, _clock) = (metainfo, request, clock);
        _totalBytes = request.Files.Sum(file => file.Bytes);
    }

    protected override TimeSpan PollInterval => TimeSpan.FromMilliseconds(ReportIntervalMs);

    // Progress is saved for each file instead, so that other torrents can use it.
    protected override VerifiedPieceFile? SavedPieces => null;

    protected override long? ForwardedBytes => _doneBytes;

    /// <inheritdoc cref="ICopyTransfer.RunAsync"/>
    public async Task RunAsync(CancellationToken cancellation)
    {
        _pending = StagedFiles.Activate(
            _request.StagingFolder, _metainfo, [.. _request.Files.OrderBy(file => file.Bytes)]);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (_pending.Count > 0) await RunAsync(TimeSpan.MaxValue, stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
            await _handover.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Files that were handed over are neither wanted nor verified, so the engine does not look for them.
    protected override async Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation)
    {
        await _handover;
        var verified = await Task.Run(() => FindStagedPieces(cancellation), cancellation);
        (_hasLostPieces, _saveAtMs) = (false, _clock.Now.MonotonicMs + SaveIntervalMs);
        _order = new SmallFirstPriorities(_metainfo, _pending);
        // A holder is banned for one bad piece. If that came first again, an edited README would block the weights.
        _order.Postpone(_failedPieces.Keys, verified);
        _activeAtMs = _clock.Now.MonotonicMs;
        _priorities = _order.Compute(verified, bytesPerSecond: 0);
        return new TorrentSpec
        {
            Metainfo = _metainfo.ToEngineBytes(),
            SaveFolder = StagedFiles.GetSaveFolder(_request.StagingFolder),
            PiecePriorities = _priorities,
            VerifiedPieces = verified,
            Sequential = true,
        };
    }

    protected override async Task<bool> OnStatusAsync(string key, TorrentStatus status, CancellationToken cancellation)
    {
        var verified = status.State == TorrentState.Checking ? null : await Engine.GetPiecesAsync(key, cancellation);
        if (verified is not null) _doneBytes = _totalBytes - _order!.CountMissingBytes(verified);
        var isChecking = _isRechecking || status.State != TorrentState.Downloading;
        _request.Report(new(_doneBytes, FetchedBytes, isChecking, status.Peers, status.DownloadBytesPerSecond));
        if (verified is null) return false;

        var priorities = _order!.Compute(verified, status.DownloadBytesPerSecond);
        if (!priorities.AsSpan().SequenceEqual(_priorities))
            await Engine.SetPiecePrioritiesAsync(key, priorities, cancellation);
        _priorities = priorities;
        if (status.DownloadBytesPerSecond > 0 || ReceivedCorruptPiece) _activeAtMs = _clock.Now.MonotonicMs;

        if (!_handover.IsCompleted) return false;
        await _handover;
        // The engine fetches lost pieces only after the torrent has been added again.
        if (_pending.Count == 0 || _hasLostPieces) return true;
        SaveIfDue(verified);
        var complete = _pending.FindAll(file => file.IsComplete(verified));
        if (complete.Count == 0) return TryEndPostponement(status);
        if (await TryFlushAsync(key, cancellation))
            _handover = Task.Run(() => HandOverAsync(complete, cancellation), cancellation);
        return false;
    }

    protected override void OnPieceFailed(int piece) => _failedPieces[piece] = true;

    protected override Exception CreateError(TorrentFileError error)
    {
        if (error.Message.EndsWith(TorrentStatus.HashConflict, StringComparison.Ordinal))
            return CreateInvalidTorrentError(TorrentStatus.HashConflict);
        var path = error.File.Length > 0 ? error.File : _request.StagingFolder;
        var message = PlainText.ToPrintable($"'{path}' cannot be written: {error.Message}");
        return error.NoSpace ? new NoSpaceForFileException(path, message) : new IOException(message, error.Errno);
    }

    public static CommandException CreateInvalidTorrentError(string reason) => new(
        ErrorCode.VerificationFailed, $"the torrent of this copy is invalid: {PlainText.Sanitise(reason)}");

    private bool[] FindStagedPieces(CancellationToken cancellation)
    {
        var verified = new bool[_metainfo.Pieces];
        foreach (var file in _pending) file.FindPieces(verified, OnPiece);
        return verified;

        void OnPiece()
        {
            cancellation.ThrowIfCancellationRequested();
            if (_clock.Now.MonotonicMs < _reportAtMs) return;
            _reportAtMs = _clock.Now.MonotonicMs + ReportIntervalMs;
            _request.Report(new(_doneBytes, FetchedBytes, IsChecking: true, Peers: 0, BytesPerSecond: 0));
        }
    }

    /// <summary>Returns whether to add the torrent again with its failed pieces, since nothing else arrives.</summary>
    private bool TryEndPostponement(TorrentStatus status)
    {
        var isQuiet = IsComplete(status) || _clock.Now.MonotonicMs - _activeAtMs >= RetryAfterQuietMs;
        if (!isQuiet || _order!.Postponed.Count == 0) return false;
        _failedPieces.Clear();
        return true;
    }

    private void SaveIfDue(bool[] verified)
    {
        if (_clock.Now.MonotonicMs < _saveAtMs) return;
        foreach (var file in _pending.Where(file => !file.IsComplete(verified))) file.SaveProgress(verified);
        _saveAtMs = _clock.Now.MonotonicMs + SaveIntervalMs;
    }

    private async Task<bool> TryFlushAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await Engine.FlushAsync(key, cancellation);
            return true;
        }
        catch (TorrentEngineException)
        {
            // A file error occurred, which the engine's next status reports.
            return false;
        }
    }

    private async Task HandOverAsync(List<StagedFile> complete, CancellationToken cancellation)
    {
        foreach (var file in complete)
        {
            cancellation.ThrowIfCancellationRequested();
            _isRechecking = file.HasUncheckedPieces;
            var isIntact = file.TryFinish(cancellation);
            _isRechecking = false;
            _hasLostPieces |= !isIntact;
            if (!isIntact) continue;

            await _request.OnArrived(file.File, file.Root, cancellation);
            file.DeleteProgress();
            _pending.Remove(file);
        }
    }
}
