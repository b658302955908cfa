using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Downloads torrents, each with its own engine so that seeding is not affected.</summary>
internal sealed class TorrentDownloader(
    ITorrentEngineFactory engines, BandwidthLimiter bandwidth, DaemonOptions options, Clock clock) : IDownloadSource
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(500);

    public bool CanDownload(StoredDownloadJob job) => job is { IsTorrent: true, ModelId: null };

    public Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation) =>
        DownloadAsync(attempt, isPrivate: false, (_, _, _) => Task.CompletedTask, cancellation);

    /// <summary>
    /// Downloads the files, passing the engine, the torrent's key and each status to <paramref name="watch"/>. A
    /// private download is not announced, and uses only its saved peers.
    /// </summary>
    public async Task<AddModelRequest> DownloadAsync(
        DownloadAttempt attempt, bool isPrivate, Func<ITorrentEngine, string, TorrentStatus, Task> watch,
        CancellationToken cancellation)
    {
        var (job, folder) = (attempt.Job, attempt.Folder);
        var torrent = folder.ReadTorrent() ?? throw attempt.CreateFolderGoneError();
        var reservation = (await attempt.ReserveAsync([], cancellation)).Values.Single();
        try
        {
            await FetchAsync(torrent, folder.Files, isPrivate, job.Progress, OnPollAsync, cancellation);
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"the torrent cannot be downloaded to '{folder.Files}': {e.Message}", e);
        }
        await Task.Run(FlushFiles, cancellation);
        // A torrent is one file, or one folder.
        var root = Directory.EnumerateDirectories(folder.Files).FirstOrDefault() ?? folder.Files;
        var hashes = ThirdPartyTorrent.Parse(torrent.Metainfo, out _)?.InfoHashes ?? [];
        return attempt.CreateAddRequest(root) with { SourceTorrents = hashes };

        Task OnPollAsync(ITorrentEngine engine, string key, TorrentStatus status)
        {
            attempt.CheckCanContinue();
            reservation.ReportWritten(reservation.Bytes - (job.Stored.Bytes - job.Progress.Current.Done));
            return watch(engine, key, status);
        }

        void FlushFiles()
        {
            foreach (var file in Directory.EnumerateFiles(folder.Files, "*", SearchOption.AllDirectories))
                FileFlusher.FlushFile(file);
        }
    }

    /// <summary>
    /// Downloads the torrent's top folder or single file into <paramref name="folder"/>. Reuses existing data, and
    /// keeps it if cancelled. <paramref name="onPoll"/> throws if the download must stop.
    /// </summary>
    private async Task FetchAsync(
        SavedTorrentDownload torrent, string folder, bool isPrivate, DownloadJobProgress progress,
        Func<ITorrentEngine, string, TorrentStatus, Task> onPoll, CancellationToken cancellation)
    {
        await using var engine =
            await Task.Run(() => engines.Create(CreateEngineOptions(options, isPrivate)), cancellation);
        using var membership = await bandwidth.JoinAsync(engine, cancellation);
        var poller = new TorrentPoller(engine, clock, CreateError);
        var spec = new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = folder, Trackers = torrent.Trackers };
        var key = await engine.AddAsync(spec with { Private = isPrivate }, cancellation);
        var (searches, searchAtMs) = (0, 0L);
        await foreach (var status in poller.PollAsync(key, _pollInterval, cancellation))
        {
            await onPoll(engine, key, status);
            progress.Set(
                status.State == TorrentState.Checking ? "checking" : "downloading", status.TotalWantedDoneBytes,
                status.TotalWantedBytes);
            if (TorrentPoller.IsComplete(status)) break;
            if (status is { State: TorrentState.Downloading, Peers: 0 }) progress.SetWaiting("no peer has responded");
            // The first search may run before any DHT node is known, and the engine would wait minutes for the next.
            if (status.DownloadBytesPerSecond == 0 && clock.Now.MonotonicMs >= searchAtMs)
            {
                searchAtMs = clock.Now.MonotonicMs + Backoff.Compute(2_000, searches++, 300_000);
                await engine.AnnounceAsync(key, cancellation);
            }
            foreach (var peer in torrent.Peers)
                await engine.ConnectPeerAsync(key, IPEndPoint.Parse(peer), cancellation);
        }
        await engine.FlushAsync(key, cancellation);
        await engine.RemoveAsync(key, cancellation);
    }

    /// <summary>
    /// Creates the engine options. In loopback mode no traffic leaves the machine, whatever addresses a tracker
    /// returns.
    /// </summary>
    public static TorrentEngineOptions CreateEngineOptions(DaemonOptions options, bool isPrivate = false) =>
        TorrentEngineHost.CreateTemporaryOptions(options) with
        {
            // With more threads, libtorrent 2.0 may hash a piece before it is written. If the file's hashes arrive from
            // another peer at that moment, as they can after a magnet link, it reports a valid hybrid torrent as
            // inconsistent and stops.
            DiskThreads = 1,
            UsesInternet = !options.IsLoopbackOnly && !isPrivate,
            Settings = options.IsLoopbackOnly ? [$"outgoing_interfaces={options.BindAddress}"] : [],
        };

    private static IOException CreateError(TorrentFileError error) => new(
        error.File.Length > 0 ? $"'{error.File}' cannot be written: {error.Message}"
            : $"the torrent has stopped: {error.Message}. Add it again, or find another torrent",
        error.NoSpace ? Errno.NoSpace : 0);
}
