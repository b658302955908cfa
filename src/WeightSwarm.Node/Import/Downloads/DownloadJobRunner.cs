using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Runs or resumes a job: downloads the model and adds it to the network.</summary>
internal sealed class DownloadJobRunner(
    DaemonOptions options, NodeStore store, DonationLedger ledger, WebSeedRegistry origins, ModelAdder adder,
    TorrentDownloader torrents, IdenticalFileFinder identical, BandwidthLimiter bandwidth, TrafficMeter traffic,
    Clock clock)
{
    private const string DonationReturnedCode = "donation-returned";
    private const int MaxChangedRetries = 3;

    private static readonly TimeSpan _evictionInterval = TimeSpan.FromSeconds(1);

    private readonly CommitFetcher _commits = new(options, origins, clock) { WaitsForRateLimit = true };

    /// <summary>
    /// Waits until the donated disk is online and any required Hugging Face access token is supplied. This can take
    /// days. The caller must cancel the wait and call again when the job's server, token or proxy changes.
    /// </summary>
    /// <exception cref="ControlException">The job's donation no longer exists.</exception>
    public async Task WaitUntilReadyAsync(DownloadJob job, CancellationToken cancellation)
    {
        var donation = await WaitForDonationAsync(job, cancellation);
        if (job.Stored.IsTorrent) return;
        // Tokens are never stored, so the owner must supply one again after a restart.
        job.NeedsToken =
            job.Access.IsRestored && job.Stored.GetDownloadFolder(donation.Path).ReadModel() is { IsGated: true };
        if (!job.NeedsToken) return;
        job.Progress.SetWaiting("Hugging Face requires your token: set HF_TOKEN and add the model again");
        await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, cancellation);
    }

    /// <summary>Downloads and adds the model, waiting while the disk is offline or full.</summary>
    /// <exception cref="ControlException">The model is unavailable or may not be added.</exception>
    public async Task<AddModelResult> RunAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await AttemptAsync(job, cancellation);
            }
            catch (IOException e) when (DiskErrorClassifier.IsNoSpace(e)
                || ledger.GetStatus(job.Stored.Donation) is { IsWritable: false })
            {
                job.Progress.SetWaiting(e.Message);
                await DelayAsync(cancellation);
            }
        }
    }

    private async Task<AddModelResult> AttemptAsync(DownloadJob job, CancellationToken cancellation)
    {
        var donation = await WaitForDonationAsync(job, cancellation);
        var folder = job.Stored.GetDownloadFolder(donation.Path);
        return await (job.Stored.IsTorrent
            ? RunTorrentAsync(job, folder, cancellation) : RunHubAsync(job, donation, folder, cancellation));
    }

    private async Task<AddModelResult> RunHubAsync(
        DownloadJob job, Donation donation, ModelDownloadFolder folder, CancellationToken cancellation)
    {
        var (stored, name, access) = (job.Stored, job.Stored.ParseName(), job.Access);
        var model = folder.ReadModel() ?? throw CreateDownloadGoneError(stored, folder);
        var filesUrl = access.Server.GetFilesUrl(stored.Model, model.Commit);
        var moved = Directory.Exists(folder.Files)
            ? null : FindMovedFolder(donation, name.GetTorrentName(stored.Revision));
        if (moved is null && !Directory.Exists(folder.Files)) folder.Prepare(model);
        using var reservation = moved is null
            ? await DownloadAsync(job, access, model, folder, filesUrl, cancellation) : null;
        var request = new AddModelRequest(
            moved ?? folder.Files, stored.Model, stored.Licence, stored.Revision, stored.Copies, stored.Force,
            model.IsGated || !IsAllowedOrigin(filesUrl) ? "" : filesUrl)
        {
            Donation = donation.Id,
            HubModel = model,
            Extent = stored.Revision == model.Commit ? GitCommitFileCoverage.Commit : GitCommitFileCoverage.Selection,
            FetchProof = (commit, paths, ended) => _commits.FetchAsync(
                job.IsTokenRejected ? access with { Token = "" } : access, stored.Model, commit, paths, folder.Git,
                job.Progress.SetWaiting, ended),
        };
        var outcome = await AddAsync(job, request, cancellation);
        reservation?.Complete();
        folder.Delete();
        return outcome;
    }

    /// <summary>Deletes a job's downloaded files, unless the model was added to the network.</summary>
    public async Task DiscardAsync(StoredDownloadJob stored)
    {
        if (ledger.GetStatus(stored.Donation) is not { IsWritable: true } status) return;
        var folder = stored.GetDownloadFolder(status.Donation.Path);
        await Task.Run(folder.Delete);
        await ledger.RecountAsync(stored.Donation, CancellationToken.None);
    }

    /// <summary>Stops the job if the owner is taking back the donated folder that it downloads to.</summary>
    /// <exception cref="ControlException">The donation is being returned.</exception>
    private void CheckDonation(DownloadJob job)
    {
        if (ledger.GetStatus(job.Stored.Donation) is { State: not DonatedFolderState.Returning }) return;
        throw new ControlException(
            CommandExitCode.Refused, DonationReturnedCode,
            $"the donated folder that {job.Stored.Model} was downloading to was taken back: add the model again " +
            "to download it elsewhere");
    }

    private static ControlException CreateDownloadGoneError(StoredDownloadJob stored, ModelDownloadFolder folder) =>
        new(
        CommandExitCode.Failure, "download-gone",
        $"the partial download of {stored.Model} has disappeared from '{folder.Path}': add it again");

    private async Task<AddModelResult> RunTorrentAsync(
        DownloadJob job, ModelDownloadFolder folder, CancellationToken cancellation)
    {
        var stored = job.Stored;
        var torrent = folder.ReadTorrent() ?? throw CreateDownloadGoneError(stored, folder);
        var missing = Math.Max(0, stored.Bytes - folder.GetAllocatedBytes());
        using var reservation = await ReserveAsync(job, missing, cancellation);
        try
        {
            await torrents.RunAsync(
                torrent, folder.Files, job.Progress,
                () =>
                {
                    CheckDonation(job);
                    reservation.ReportWritten(missing - (stored.Bytes - job.Progress.Current.Done));
                },
                cancellation);
        }
        catch (ControlException e) when (e.Code == DonationReturnedCode)
        {
            folder.Delete();
            throw;
        }
        // A torrent is one file, or one folder.
        var path = Directory.EnumerateDirectories(folder.Files).FirstOrDefault() ?? folder.Files;
        var request = new AddModelRequest(
            path, stored.Model, stored.Licence, stored.Revision, stored.Copies, stored.Force)
        {
            Donation = stored.Donation,
        };
        var outcome = await AddAsync(job, request, cancellation);
        reservation.Complete();
        folder.Delete();
        return outcome;
    }

    /// <summary>Finds files that an earlier run downloaded and moved, but did not finish adding as a model.</summary>
    private string? FindMovedFolder(Donation donation, string torrent) =>
        ModelName.IsCommit(torrent) && !ledger.UsesSliceFiles(donation.Id)
            ? store.Models.List().Where(local => local.Donation == donation.Id)
                .Select(local => Path.Combine(local.Key.Folder, torrent)).FirstOrDefault(Directory.Exists)
            : null;

    /// <summary>Whether other nodes are also allowed to download from this URL.</summary>
    private bool IsAllowedOrigin(string filesUrl) =>
        WebSeedUrl.Parse(filesUrl, out _) is { } origin && origins.GetRejectionReason(origin) is null;

    private async Task<Donation> WaitForDonationAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.GetStatus(job.Stored.Donation) ?? throw new ControlException(
                CommandExitCode.Failure, "donation-gone",
                $"the donated folder that held {job.Stored.Model} was taken back: add the model again to download it " +
                "to another one");
            if (status.IsWritable) return status.Donation;
            job.Progress.SetWaiting(status.Reason);
            await DelayAsync(cancellation);
        }
    }

    private async Task<SpaceReservation> DownloadAsync(
        DownloadJob job, HubConnectionInfo access, HuggingFaceModel model, ModelDownloadFolder folder, string filesUrl,
        CancellationToken cancellation)
    {
        var origin = WebSeedUrl.Parse(filesUrl, out var fault)
            ?? throw new ControlException(CommandExitCode.Usage, "bad-hub", $"'{filesUrl}' {fault}");
        var files = new WebSeedFileUrls(
            origin, file => (model.Files[file].Path, model.Files[file].Bytes), access.Token);
        using var http = HuggingFaceClient.CreateHttpClient(access.Server, options.WithCallerProxy(access.Proxy));
        var key = new ImportHashCacheKey(
            job.Stored.ParseName().GetTorrentName(job.Stored.Revision), PieceLength.Choose(model.Bytes),
            model.Files.Length > 1);
        using var check = new DownloadVerifier(store.Ingest, key);
        using var log = new DownloadedRangeLog(folder.Ranges);
        var share = new HubDownloadBandwidth(traffic.AddHubBytes, clock.Time);
        var source = new HubRangeFetcher(
            new HuggingFaceModelReference(access.Server, job.Stored.Model, model.Commit), files,
            origins.GetServer(origin, http.Router.SelectProxy(access.Server.Root)),
            new HttpRangeDownloader(http, clock) { OnReceived = share.ConsumeAsync, SkipsToRange = false },
            () => origins.Timings, clock, job.Progress);
        var download = new ModelDownload(
            model, folder, source, log, job.PartialRanges, check, job.Progress, () => CheckDonation(job));
        var missing = download.Prepare(identical.GetHeldFiles(job.Stored.Donation));
        var reservation = await ReserveAsync(job, missing, cancellation);
        try
        {
            using (await bandwidth.JoinAsync(share, cancellation)) await download.RunAsync(reservation, cancellation);
            job.IsTokenRejected = files.IsTokenRejected;
            return reservation;
        }
        catch (Exception e)
        {
            reservation.Dispose();
            if (e is ControlException { Code: DonationReturnedCode }) folder.Delete();
            throw;
        }
    }

    private async Task<SpaceReservation> ReserveAsync(DownloadJob job, long bytes, CancellationToken cancellation)
    {
        while (true)
        {
            if (ledger.TryReserve(job.Stored.Donation, bytes) is { } reservation) return reservation;
            var hasCache = ledger.Cache.GetBytes(job.Stored.Donation) > 0;
            job.Progress.SetWaiting(
                $"the donated folder does not currently have {ByteSize.Format((ulong)bytes)} of free space"
                + (hasCache ? "; cached parts will be evicted once other nodes prove that they store them" : ""));
            if (hasCache) ledger.Cache.Request(job.Stored.Donation, bytes);
            await (hasCache ? Task.Delay(_evictionInterval, clock.Time, cancellation) : DelayAsync(cancellation));
        }
    }

    private async Task<AddModelResult> AddAsync(
        DownloadJob job, AddModelRequest request, CancellationToken cancellation)
    {
        var phase = "scanning";
        var progress = new InlineProgress(p => job.Progress.Set(phase, p.Bytes, p.TotalBytes));
        for (var changes = 0; ;)
        {
            try
            {
                return await adder.AddAsync(
                    request, progress,
                    next =>
                    {
                        phase = next;
                        job.Progress.Set(next, 0, 0);
                    },
                    cancellation);
            }
            catch (ControlException e) when (e.Code == "changed" && ++changes <= MaxChangedRetries)
            {
                // A file shared with another model looks changed when it gains or loses a hard link.
                await DelayAsync(cancellation);
            }
            catch (ControlException e) when (e.Code == "no-charter")
            {
                // After a start, it takes a while to receive the charter from another node.
                job.Progress.SetWaiting(e.Message);
                await DelayAsync(cancellation);
            }
        }
    }

    private Task DelayAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(origins.Timings.OriginRetryMs), clock.Time, cancellation);

    private sealed class InlineProgress(Action<FileHashProgress> report) : IProgress<FileHashProgress>
    {
        public void Report(FileHashProgress value) => report(value);
    }
}
