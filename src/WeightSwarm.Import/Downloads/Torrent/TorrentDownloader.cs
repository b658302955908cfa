using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Import.Downloads.Torrent;

/// <summary>How the download of a catalogued model differs from that of another torrent.</summary>
/// <param name="IsPrivate">Whether the download is not announced, and uses only its saved peers.</param>
/// <param name="Content">The model, which is needed to use its origin; null if its manifest is unavailable.</param>
/// <param name="CheckIdle">Receives the idle time in milliseconds, and throws to give up.</param>
/// <param name="WebSeeds">Finds the gateways of followed sites.</param>
internal sealed record CataloguedTorrentRules(
    bool IsPrivate, ModelContent? Content, Action<long> CheckIdle, IFollowedWebSeeds WebSeeds);

/// <summary>Downloads torrents, each with its own engine so that seeding is not affected.</summary>
internal sealed class TorrentDownloader(
    TemporaryEngineFactory engines, OriginRegistry origins, SwarmHandle swarm, Clock clock) : IDownloader
{
    /// <summary>The wait reason of a job that no seeder is connected to.</summary>
    private const string NoPeer = "no peer has responded";

    private const long MaxSearchIntervalMs = 30_000;

    public bool CanDownload(StoredDownloadJob job) => job is ThirdPartyTorrentJob;

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        // The addresses at which web seeds are allowed depend on the network's rules.
        while (await swarm.GetSnapshotAsync(cancellation) is { Charter: null })
            await Task.Delay(attempt.Space.RetryInterval, clock.Time, cancellation);
        return await DownloadAsync(attempt, rules: null, cancellation);
    }

    /// <summary>Downloads the job's files. Reuses existing data, and keeps it if cancelled.</summary>
    public async Task<AddModelRequest> DownloadAsync(
        DownloadAttempt attempt, CataloguedTorrentRules? rules, CancellationToken cancellation)
    {
        var folder = attempt.Folder;
        var torrent = folder.ReadTorrent() ?? throw attempt.CreateFolderGoneError();
        await attempt.ReserveAsync([], cancellation);
        try
        {
            var sources = await ListSourcesAsync(torrent, rules, cancellation);
            await using var fetch = await TorrentFetch.StartAsync(engines, sources, clock, cancellation);
            await new JobDownload(fetch, clock, attempt, torrent, rules).RunAsync(cancellation);
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"the torrent cannot be downloaded to '{folder.Files}': {e.Message}", e);
        }
        var files = DiskFiles.ListFiles(folder.Files, "*", SearchOption.AllDirectories);
        await attempt.Disk.RunAsync(() => DiskFiles.FlushAll(files, folders: []), Disk.NoLimit);
        // A torrent is one file, or one folder.
        var root = DiskFiles.ListFolders(folder.Files).FirstOrDefault() ?? folder.Files;
        return new AddModelRequest(root, attempt.Job.Stored.GetOptions())
        {
            Provenance = DescribeFiles(attempt, torrent, isCatalogued: rules is not null),
        };
    }

    private async Task<FetchSources> ListSourcesAsync(
        SavedTorrentDownload torrent, CataloguedTorrentRules? rules, CancellationToken cancellation)
    {
        var content = rules?.Content;
        var seeders = new SeederList(engines.Network, clock.Time)
        {
            FindMore = content is null ? null : token => rules!.WebSeeds.FindSeedersAsync(content.Entry, token),
        };
        await seeders.AddAsync(torrent.Peers, _ => true, cancellation);
        var audience = rules is { IsPrivate: true } ? EngineAudience.NamedSeeders : EngineAudience.Anyone;
        var sources = new FetchSources(audience)
        {
            Tuning = new EngineTuning { MayLackPieceLayers = true },
            Seeders = seeders,
            MaxSearchIntervalMs = MaxSearchIntervalMs,
            Origins = origins,
        };
        if (content is not null)
            return sources with
            {
                Content = content,
                ListWebSeeds = () => rules!.WebSeeds.Find(content),
                UsesOrigin = true,
            };
        if (rules is not null || ThirdPartyTorrent.Parse(torrent.Metainfo, out _) is not { } parsed) return sources;
        // A stranger chose these servers, so they get the same rule for addresses as an origin, and no proxy.
        var listed = ListedWebSeed.ParseAll(
            parsed.WebSeeds.Concat(torrent.WebSeeds ?? []), parsed, origins.CreateRouter());
        return sources with { ThirdParty = parsed, ListWebSeeds = () => listed };
    }

    private static FileProvenance DescribeFiles(DownloadAttempt attempt, SavedTorrentDownload saved, bool isCatalogued)
    {
        var (job, provenance) = (attempt.Job.Stored, attempt.CreateProvenance());
        if (ThirdPartyTorrent.Parse(saved.Metainfo, out _) is not { } torrent) return provenance;
        provenance = provenance with { Torrents = torrent.InfoHashes };
        if (isCatalogued || torrent.Name != job.ParseName().GetTorrentName(job.Revision)) return provenance;
        // Another node has already chosen these files, and leaving one out as junk would change the model's id.
        var files = torrent.Files.Select(file => new PublisherFile(file.Path) { MayBePrivate = true });
        return provenance with { Publisher = new PublisherFiles(files) };
    }

    private sealed class JobDownload(
        TorrentFetch fetch, Clock clock, DownloadAttempt attempt, SavedTorrentDownload torrent,
        CataloguedTorrentRules? rules) : TorrentDownloadLoop(fetch, clock)
    {
        private bool _hasSkippedHashing;

        protected override TimeSpan PollInterval => TimeSpan.FromMilliseconds(500);

        protected override VerifiedPieceFile SavedPieces =>
            field ??= new(attempt.Folder.Pieces, Hash256.Compute(torrent.Metainfo));

        public async Task RunAsync(CancellationToken cancellation)
        {
            // Data may have been lost since the progress was saved, and a third party's torrent has no manifest that
            // would reveal it. So a resumed download is hashed once more, at its end.
            do
            {
                _hasSkippedHashing = false;
                await RunAsync(TimeSpan.MaxValue, cancellation);
                SavedPieces.Delete();
            }
            while (_hasSkippedHashing);
        }

        protected override Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation)
        {
            var verified = SavedPieces.Load(ThirdPartyTorrent.Parse(torrent.Metainfo, out _)?.Pieces ?? 0) ?? [];
            _hasSkippedHashing |= verified.Contains(true);
            return Task.FromResult(new TorrentSpec
            {
                Metainfo = torrent.Metainfo,
                SaveFolder = attempt.Folder.Files,
                Trackers = torrent.Trackers,
                VerifiedPieces = verified,
            });
        }

        protected override async Task<bool> OnStatusAsync(
            string key, TorrentStatus status, CancellationToken cancellation)
        {
            var (job, reservation) = (attempt.Job, attempt.Reservation!);
            attempt.CheckCanContinue();
            rules?.CheckIdle(IdleMs);
            reservation.ReportWritten(reservation.Bytes - (job.Stored.Bytes - status.TotalWantedDoneBytes));
            var phase = status.State == TorrentState.Checking ? AddPhase.Checking : AddPhase.Downloading;
            job.Progress.Set(phase, status.TotalWantedDoneBytes, status.TotalWantedBytes);
            if (status is { State: TorrentState.Downloading, Peers: 0 })
                job.Progress.Wait(JobWaitKind.Holder, NoPeer + Fetch.DescribeSilentWebSeeds());
            if (!IsComplete(status)) return false;
            await Engine.FlushAsync(key, cancellation);
            return true;
        }

        protected override Exception CreateError(TorrentFileError error)
        {
            var message = error.File.Length > 0 ? $"'{error.File}' cannot be written: {error.Message}"
                : $"the torrent has stopped: {error.Message}. Add it again, or find another torrent";
            return error.NoSpace ? new NoSpaceForFileException(error.File, message) : new IOException(message, 0);
        }
    }
}
