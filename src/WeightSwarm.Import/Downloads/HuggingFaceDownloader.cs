using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>Downloads a job's model from Hugging Face or a mirror.</summary>
internal sealed class HuggingFaceDownloader(
    DaemonOptions options, NodeStore store, OriginRegistry origins, BandwidthLimiter bandwidth, TrafficMeter traffic,
    Clock clock) : IDownloadSource
{
    private readonly CommitFetcher _commits = new(options, origins, clock) { WaitsForRateLimit = true };

    public bool CanDownload(StoredDownloadJob job) => job is HubDownloadJob;

    // Tokens are never stored, so the owner must supply one again after a restart.
    public bool NeedsToken(DownloadJob job, ModelDownloadFolder folder) =>
        job.Access.IsRestored && folder.ReadModel() is { IsGated: true };

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var (job, folder) = (attempt.Job, attempt.Folder);
        var (stored, access) = (job.Stored, job.Access);
        var model = folder.ReadModel() ?? throw attempt.CreateFolderGoneError();
        var filesUrl = access.Server.GetFilesUrl(model.Name, model.Commit);
        var moved = DiskFiles.FolderExists(folder.Files)
            ? null : attempt.Space.FindMovedFolder(stored.Donation, stored.ParseName().GetTorrentName(stored.Revision));
        if (moved is null)
        {
            if (!DiskFiles.FolderExists(folder.Files)) folder.Prepare(model);
            attempt.Space.DeleteStrayLinks(stored, folder);
            await FetchFilesAsync(attempt, access, model, filesUrl, cancellation);
        }
        return attempt.CreateAddRequest(moved ?? folder.Files) with
        {
            Origin = model.IsGated || !IsAllowedOrigin(filesUrl) ? "" : filesUrl,
            HubModel = model,
            // The only links are this node's own, to files in its other donated folders.
            FollowsAllLinks = moved is null,
            Released = new(model.Files.Select(file => new ReleasedFile(file.Path, model.Commit, FileChecksum.FromEtag(
                file.Sha256.Length > 0 ? file.Sha256 : file.GitId, "the server's file list")))),
            Extent = stored.Revision == model.Commit
                ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection,
            FetchProof = FetchProofAsync,
        };

        // Git works in the download's folder, so it cannot even be stopped while that disk hangs.
        async Task<GitCommitProof> FetchProofAsync(string commit, IReadOnlyList<string> paths, CancellationToken ended)
        {
            using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(ended);
            var token = abandoned.Token;
            var fetch = Task.Run(
                () => _commits.FetchAsync(
                    job.IsTokenRejected ? access with { Token = "" } : access, model.Name, commit, paths, folder.Git,
                    job.Progress.SetWaiting, token),
                token);
            if (await attempt.Disk.WaitAsync(fetch)) return await fetch;
            attempt.Disk.ReportHang(fetch);
            _ = abandoned.CancelAsync();
            throw new VolumeNotRespondingException(attempt.Disk);
        }
    }

    /// <summary>Whether the URL may be catalogued as the download origin; a local address usually may not.</summary>
    private bool IsAllowedOrigin(string filesUrl) =>
        OriginUrl.Parse(filesUrl, out _) is { } origin && origins.GetRejectionReason(origin) is null;

    private async Task FetchFilesAsync(
        DownloadAttempt attempt, HuggingFaceConnection access, HuggingFaceModel model, string filesUrl,
        CancellationToken cancellation)
    {
        var (job, folder) = (attempt.Job, attempt.Folder);
        var origin = OriginUrl.Parse(filesUrl, out var fault)
            ?? throw CommandException.Usage(ErrorCode.BadHub, $"'{filesUrl}' {fault}");
        var files = new OriginFileUrls(
            origin, file => (model.Files[file].Path, model.Files[file].Bytes), access.Token);
        using var http = HuggingFaceClient.CreateHttpClient(access.Server, options.WithCallerProxy(access.Proxy));
        var key = new ImportHashCacheKey(
            job.Stored.ParseName().GetTorrentName(job.Stored.Revision), PieceLength.Choose(model.Bytes),
            model.Files.Length > 1);
        using var verifier = new DownloadVerifier(store.ImportHashes, key);
        var log = new DownloadedRangeLog(folder.Ranges);
        var throttle = new HuggingFaceDownloadThrottle(traffic.AddHubBytes, clock.Time);
        var source = new HuggingFaceRangeFetcher(
            job, files, origins.GetServer(origin, http.Router.SelectProxy(access.Server.Root)),
            new HttpRangeDownloader(http, clock) { OnReceived = throttle.ConsumeAsync, SkipsToRange = false },
            () => origins.Timings, clock);
        var download = new ModelDownload(model, attempt, source, log, verifier);
        await download.PrepareAsync(cancellation);
        using (await bandwidth.JoinAsync(throttle, cancellation)) await download.RunAsync(cancellation);
        job.IsTokenRejected = files.IsTokenRejected;
    }
}
