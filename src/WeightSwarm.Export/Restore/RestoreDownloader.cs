using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Restore;

/// <summary>A .torrent to download, with a priority for each piece: 1 if it is wanted, otherwise 0.</summary>
public sealed record RestoreTorrent(string Name, byte[] Metainfo, byte[] Priorities)
{
    /// <summary>The wanted files of a catalogued model; null for a magnet link, which has no manifest.</summary>
    internal RestoreFileSelection? Selection { get; init; }

    /// <summary>Tracker URLs to announce to.</summary>
    public IReadOnlyList<string> Trackers { get; init; } = [];
}

/// <summary>Downloads the files selected for a restore into a staging folder.</summary>
internal sealed class RestoreDownloader(
    TorrentFetch fetch, RestoreTorrent torrent, RestoreStagingFolder staging, Clock clock,
    Action<RestoreProgress> report) : TorrentDownloadLoop(fetch, clock)
{
    // Hashes staged files as they arrive, for which they are downloaded in order.
    private ArrivingFileHasher? _hasher;

    /// <summary>After how many idle milliseconds the phase is reported as waiting.</summary>
    public long WarnAfterMs { get; init; } = long.MaxValue;

    protected override TimeSpan PollInterval => TimeSpan.FromMilliseconds(torrent.Selection is null ? 200 : 50);

    protected override VerifiedPieceFile? SavedPieces => staging.Pieces;

    /// <summary>Returns true once every wanted piece is written, or false if no data arrives in time.</summary>
    /// <exception cref="CommandException">The disk is full or faulty.</exception>
    public Task<bool> DownloadAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (torrent.Selection is null) return RunAsync(timeout, cancellation);
        _hasher = new ArrivingFileHasher(torrent.Selection, staging, report);
        return _hasher.HashDuringAsync(() => RunAsync(timeout, cancellation), cancellation);
    }

    protected override Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation) =>
        Task.FromResult(new TorrentSpec
        {
            Metainfo = torrent.Metainfo,
            SaveFolder = staging.Files,
            PiecePriorities = torrent.Priorities,
            VerifiedPieces = (torrent.Selection is { } all ? staging.LoadVerified(all.Content.Metainfo) : null) ?? [],
            Sequential = _hasher is not null,
            Trackers = torrent.Trackers,
        });

    protected override async Task<bool> OnStatusAsync(string key, TorrentStatus status, CancellationToken cancellation)
    {
        var isChecked = status.State != TorrentState.Checking;
        var phase = isChecked ? RestorePhase.Fetching : RestorePhase.Checking;
        if (IdleMs >= WarnAfterMs) phase = RestorePhase.Waiting;
        report(new RestoreProgress(
            phase, status.TotalWantedDoneBytes, status.TotalWantedBytes, status.Peers, status.DownloadBytesPerSecond,
            ""));
        if (IsComplete(status)) return true;
        if (isChecked) _hasher?.Advance(await Engine.GetPiecesAsync(key, cancellation));
        return false;
    }

    protected override Exception CreateError(TorrentFileError error) =>
        staging.CreateWriteError(error.File.Length > 0 ? error.File : "a file", error.Message, error.NoSpace);
}
