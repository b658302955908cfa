using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Downloads a job's model from Hugging Face or a mirror.</summary>
internal sealed class HubDownloader(
    DaemonOptions options, NodeStore store, OriginRegistry origins, BandwidthLimiter bandwidth, TrafficMeter traffic,
    LocalHubFiles localFiles, NetworkRoom room, Clock clock) : IDownloader
{
    private readonly CommitFetcher _commits = new(options, origins, clock) { WaitsForRateLimit = true };

    // The weights must not wait for a Git server's retries.
    private readonly CommitFetcher _quickCommits = new(options, origins, clock) { MaxAttempts = 1 };

    public bool CanDownload(StoredDownloadJob job) => job is HubDownloadJob;

    // Tokens are never stored, so the owner must supply one again after a restart.
    public bool NeedsToken(DownloadJob job, ModelDownloadFolder folder) =>
        GetSource(job).Access.IsRestored && folder.ReadModel() is { IsGated: true };

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var (job, folder) = (attempt.Job, attempt.Folder);
        var (stored, access) = (job.Stored, GetSource(job).Access);
        var model = folder.ReadModel() ?? throw attempt.CreateFolderGoneError();
        var filesUrl = access.Server.GetFilesUrl(model.Name, model.Commit);
        var moved = DiskFiles.FolderExists(folder.Files)
            ? null : attempt.Space.FindMovedFolder(stored.Donation, stored.ParseName().GetTorrentName(stored.Revision));
        ImmutableDictionary<string, long> partial = [];
        if (moved is null)
        {
            if (!DiskFiles.FolderExists(folder.Files)) folder.Prepare(model);
            folder.DeleteLinks();
            await SaveProofAsync(attempt, access, model, cancellation);
            partial = await FetchFilesAsync(attempt, access, model, filesUrl, cancellation);
        }
        return new AddModelRequest(moved ?? folder.Files, stored.GetOptions())
        {
            Origin = model.IsGated || !IsAllowedOrigin(filesUrl) ? "" : filesUrl,
            Provenance = DescribeFiles(attempt, access, model) with { PartialFiles = partial },
        };
    }

    private FileProvenance DescribeFiles(DownloadAttempt attempt, HubConnection access, HubModel model)
    {
        var isWholeCommit = attempt.Job.Stored.Revision == model.Commit;
        return attempt.CreateProvenance() with
        {
            Publisher = new(model.Files.Select(file => new PublisherFile(file.Path, model.Commit, GetChecksum(file)))),
            MatchesPublisher = model.Files.All(file => file.Sha256.Length > 0 || file.GitId.Length > 0),
            WasReviewed = true,
            IsGateKnown = true,
            Extent = isWholeCommit ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection,
            FetchProof = async (_, _, ended) =>
                attempt.Folder.ReadProof() ?? await FetchProofAsync(_commits, attempt, access, model, ended),
            HubCommit = model.Commit,
            Aliases = model.Aliases,
            IsDataset = DatasetName.IsDataset(model.Name),
            RepositoryId = model.Id,
            LicenceTag = ModelLicence.ParseTag(model.Licences, model.LicenceName),
            RegistryName = DatasetName.ToSource(model.Name) ?? "",
            IsOldCommit = model.IsOldCommit,
        };

        static FileChecksum? GetChecksum(HubFile file) =>
            FileChecksum.FromEtag(file.Sha256.Length > 0 ? file.Sha256 : file.GitId, "the server's file list");
    }

    private static HubDownloadSource GetSource(DownloadJob job) => (HubDownloadSource)job.Source;

    /// <summary>Tries once to fetch the commit before the files, since the repository may vanish meanwhile.</summary>
    private async Task SaveProofAsync(
        DownloadAttempt attempt, HubConnection access, HubModel model, CancellationToken cancellation)
    {
        var source = GetSource(attempt.Job);
        if (source.HasTriedProof || attempt.Folder.ReadProof() is not null) return;
        try
        {
            attempt.Folder.WriteProof(await FetchProofAsync(_quickCommits, attempt, access, model, cancellation));
        }
        catch (Exception e) when (e is GitException or (IOException and not VolumeNotRespondingException))
        {
            // A mirror that serves only files always returns 404. Other refusals may have ended after the download,
            // which is the last attempt with the token, and reports the reason.
            if (e is GitException error && (error.IsFinal || error.Status == HttpStatusCode.NotFound))
                source.FinalProofError = error;
        }
        source.HasTriedProof = true;
    }

    // Git works in the download's folder, so it cannot even be stopped while that disk hangs.
    private static async Task<GitCommitProof> FetchProofAsync(
        CommitFetcher commits, DownloadAttempt attempt, HubConnection access, HubModel model,
        CancellationToken cancellation)
    {
        var source = GetSource(attempt.Job);
        if (source.FinalProofError is { } error) throw error;
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (job, token) = (attempt.Job, abandoned.Token);
        // The order of the files decides the order of the proof's objects, and so its hash.
        List<string> paths =
            [.. model.Files.Select(file => file.Path).Order(Comparer<string>.Create(ModelPath.Compare))];
        var fetch = Task.Run(
            () => commits.FetchAsync(
                source.IsTokenRejected ? access with { Token = "" } : access, model.Name, model.Commit, paths,
                attempt.Folder.Git, ShowWait, token),
            token);
        if (await attempt.Disk.WaitAsync(fetch)) return await fetch;
        attempt.Disk.ReportHang(fetch);
        _ = abandoned.CancelAsync();
        throw new VolumeNotRespondingException(attempt.Disk);

        void ShowWait(string reason)
        {
            if (reason.Length == 0) job.Progress.Resume();
            else job.Progress.Wait(JobWaitKind.Hub, reason);
        }
    }

    /// <summary>Whether the URL may be catalogued as the download origin; a local address usually may not.</summary>
    private bool IsAllowedOrigin(string filesUrl) =>
        OriginUrl.Parse(filesUrl, out _) is { } origin && origins.GetRejectionReason(origin) is null;

    /// <summary>Returns the <see cref="FileProvenance.PartialFiles"/>.</summary>
    private async Task<ImmutableDictionary<string, long>> FetchFilesAsync(
        DownloadAttempt attempt, HubConnection access, HubModel model, string filesUrl,
        CancellationToken cancellation)
    {
        var job = attempt.Job;
        var origin = OriginUrl.Parse(filesUrl, out var fault)
            ?? throw new CommandException(ErrorCode.BadHub, $"'{filesUrl}' {fault}");
        var files = new OriginFileUrls(
            origin, file => (model.Files[file].Path, model.Files[file].Bytes), access.Token);
        using var http = HubClient.CreateHttpClient(access.Server, options.WithCallerProxy(access.Proxy));
        using var verifier = new DownloadVerifier(store.ImportHashes, DownloadVerifier.CreateKey(job.Stored, model));
        var throttle = new HubDownloadThrottle(traffic.AddHubBytes, clock.Time);
        var fetcher = new HubRangeFetcher(
            attempt, access, files, origins.GetServer(origin, http.Router.SelectProxy(access.Server.Root)),
            new HttpRangeDownloader(http, clock)
            {
                OnReceived = throttle.ConsumeAsync,
                SkipsToRange = false,
                IsHub = true,
            },
            () => origins.Timings, clock);
        var local = await localFiles.OpenAsync(model.Name, cancellation);
        var download = new ModelDownload(model, attempt, GetSource(job), fetcher, local, verifier)
        {
            WaitToSave = ended =>
                Task.Delay(TimeSpan.FromMilliseconds(origins.Timings.DownloadSaveMs), clock.Time, ended),
        };
        await download.PrepareAsync(
            () => room.FindObstacleAsync(job.Stored, model, access, cancellation), cancellation);
        using (await bandwidth.JoinAsync(throttle, cancellation)) await download.RunAsync(cancellation);
        GetSource(job).IsTokenRejected = files.IsTokenRejected;
        return download.ListPartialFiles();
    }
}
