using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Runs or resumes a job: downloads the model and adds it to the network.</summary>
internal sealed class JobRun(
    DaemonOptions options, NodeStore store, DonationLedger ledger, OriginBook origins, ModelAdder adder,
    TorrentDownload torrents, IdenticalFiles identical, Clock clock)
{
    private const string Returned = "donation-returned";
    private const int MaxChanges = 3;

    private readonly CommitFetch _commits = new(options, origins, clock);

    /// <summary>Waits for the preconditions that can take days: the donation's disk and the access token.</summary>
    /// <exception cref="ControlException">The job's donation no longer exists.</exception>
    public async Task WaitAsync(Job job, CancellationToken cancellation)
    {
        var donation = await PresentAsync(job, cancellation);
        if (job.Stored.IsTorrent) return;
        var folder = job.Stored.FolderIn(donation.Path);
        await TokenAsync(job, folder.ReadModel() is { IsGated: true }, cancellation);
    }

    /// <summary>Downloads and adds the model, waiting while the disk is offline or full.</summary>
    /// <exception cref="ControlException">The model is unavailable or may not be added.</exception>
    /// <exception cref="IOException">A disk error occurred.</exception>
    public async Task<AddOutcome> RunAsync(Job job, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await AttemptAsync(job, cancellation);
            }
            catch (IOException e) when (DiskFaults.IsNoSpace(e)
                || ledger.Look(job.Stored.Donation) is { State: DonationState.Away })
            {
                job.Progress.Wait(e.Message);
                await PauseAsync(cancellation);
            }
        }
    }

    private async Task<AddOutcome> AttemptAsync(Job job, CancellationToken cancellation)
    {
        var stored = job.Stored;
        var name = stored.Name();
        var donation = await PresentAsync(job, cancellation);
        var folder = stored.FolderIn(donation.Path);
        if (stored.IsTorrent) return await TorrentAsync(job, folder, cancellation);
        var model = folder.ReadModel() ?? throw Gone(stored, folder);
        var place = new Hub(new Uri(stored.Hub + "/")).FilesOf(stored.Model, model.Commit);
        var moved = Directory.Exists(folder.Files) ? null : Moved(donation, name.TorrentName(stored.Revision));
        if (moved is null) folder.Prepare(model);
        using var room = moved is null ? await DownloadAsync(job, model, folder, place, cancellation) : null;
        var order = new AddOrder(
            moved ?? folder.Files, stored.Model, stored.Licence, stored.Revision, stored.Copies, stored.Force,
            model.IsGated || !IsForAll(place) ? "" : place)
        {
            Donation = donation.Id,
            Extent = stored.Revision == model.Commit ? Extent.Commit : Extent.Selection,
            FetchProof = async (commit, paths, ended) => await _commits.FetchAsync(
                new Hub(new Uri(stored.Hub + "/")), stored.Model, job.HasToken ? await job.Token : "", commit, paths,
                folder.Git, job.Progress.Wait, ended),
        };
        var outcome = await AddAsync(job, order, cancellation);
        room?.Complete();
        folder.Delete();
        return outcome;
    }

    /// <summary>Deletes a job's download, if it was not added.</summary>
    /// <exception cref="IOException">A disk error occurred.</exception>
    public async Task DiscardAsync(StoredJob stored)
    {
        if (ledger.Look(stored.Donation) is not { State: not DonationState.Away } status) return;
        var folder = stored.FolderIn(status.Donation.Path);
        await Task.Run(folder.Delete);
        await ledger.RecountAsync(stored.Donation, CancellationToken.None);
    }

    /// <summary>Stops the job if its donation is being returned, because that folder is being emptied.</summary>
    /// <exception cref="ControlException">The donation is being returned.</exception>
    private void CheckDonation(Job job)
    {
        if (ledger.Look(job.Stored.Donation) is { State: not DonationState.Returning }) return;
        throw new ControlException(
            ControlExit.Refused, Returned,
            $"the donation that {job.Stored.Model} was being downloaded to has been taken back: add the model again " +
            $"to download it elsewhere");
    }

    private static ControlException Gone(StoredJob stored, DownloadFolder folder) => new(
        ControlExit.Failure, "download-gone",
        $"the partial download of {stored.Model} has disappeared from '{folder.Path}': add it again");

    private async Task<AddOutcome> TorrentAsync(Job job, DownloadFolder folder, CancellationToken cancellation)
    {
        var stored = job.Stored;
        var torrent = folder.ReadTorrent() ?? throw Gone(stored, folder);
        var missing = Math.Max(0, stored.Bytes - folder.BlockBytes());
        using var room = await ReserveAsync(job, missing, cancellation);
        try
        {
            await torrents.RunAsync(
                torrent, folder.Files, job.Progress,
                () =>
                {
                    CheckDonation(job);
                    room.Written(missing - (stored.Bytes - job.Progress.Now.Done));
                },
                cancellation);
        }
        catch (ControlException e) when (e.Code == Returned)
        {
            folder.Delete();
            throw;
        }
        // A torrent is one file, or one folder.
        var path = Directory.EnumerateDirectories(folder.Files).FirstOrDefault() ?? folder.Files;
        var order = new AddOrder(path, stored.Model, stored.Licence, stored.Revision, stored.Copies, stored.Force)
        {
            Donation = stored.Donation,
        };
        var outcome = await AddAsync(job, order, cancellation);
        room.Complete();
        folder.Delete();
        return outcome;
    }

    /// <summary>Finds the files if an earlier run moved them and then stopped during the add.</summary>
    private string? Moved(Donation donation, string torrent) =>
        ModelName.IsCommit(torrent) && !ledger.CutsFiles(donation.Id)
            ? store.Models.List().Where(local => local.Donation == donation.Id)
                .Select(local => Path.Combine(local.Key.Folder, torrent)).FirstOrDefault(Directory.Exists)
            : null;

    /// <summary>Whether other nodes are also allowed to download from this URL.</summary>
    private bool IsForAll(string place) => Origin.Parse(place, out _) is { } origin && origins.Refusal(origin) is null;

    private async Task<Donation> PresentAsync(Job job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.Look(job.Stored.Donation) ?? throw new ControlException(
                ControlExit.Failure, "donation-gone",
                $"the donation that held {job.Stored.Model} has been taken back: add the model again to download it " +
                $"to another one");
            if (status.State != DonationState.Away) return status.Donation;
            job.Progress.Wait(status.Reason);
            await PauseAsync(cancellation);
        }
    }

    private async Task<SpaceReservation> DownloadAsync(
        Job job, HubModel model, DownloadFolder folder, string place, CancellationToken cancellation)
    {
        var origin = Origin.Parse(place, out var fault)
            ?? throw new ControlException(ControlExit.Usage, "bad-hub", $"'{place}' {fault}");
        var files = new OriginFiles(
            origin, file => (model.Files[file].Path, model.Files[file].Bytes),
            await TokenAsync(job, model.IsGated, cancellation));
        using var http = HubClient.Connect(new Hub(new Uri(job.Stored.Hub + "/")), options);
        var key = new IngestKey(
            job.Stored.Name().TorrentName(job.Stored.Revision), PieceLength.For(model.Bytes), model.Files.Length > 1);
        using var check = new FileCheck(store.Ingest, key);
        using var log = new RangeLog(folder.Ranges);
        var download = new ModelDownload(
            model, folder, files, origins.ServerOf(origin), new RangeSource(http, clock), log, check,
            () => origins.Pace, clock, job.Progress, () => CheckDonation(job));
        var missing = download.Prepare(identical.HeldIn(job.Stored.Donation));
        var room = await ReserveAsync(job, missing, cancellation);
        try
        {
            await download.RunAsync(room, cancellation);
            return room;
        }
        catch (Exception e)
        {
            room.Dispose();
            if (e is ControlException { Code: Returned }) folder.Delete();
            throw;
        }
    }

    /// <summary>
    /// Gets the token, waiting for it if the model is gated. Tokens are never stored, so the owner must supply it again
    /// after a restart.
    /// </summary>
    private static async Task<string> TokenAsync(Job job, bool isGated, CancellationToken cancellation)
    {
        if (!job.HasToken && !isGated) return "";
        job.NeedsToken = !job.HasToken;
        if (job.NeedsToken) job.Progress.Wait("Hugging Face requires your token: set HF_TOKEN and add the model again");
        var token = await job.Token.WaitAsync(cancellation);
        job.NeedsToken = false;
        return token;
    }

    private async Task<SpaceReservation> ReserveAsync(Job job, long bytes, CancellationToken cancellation)
    {
        while (true)
        {
            if (ledger.TryReserve(job.Stored.Donation, bytes) is { } room) return room;
            job.Progress.Wait($"its donation does not currently have {ByteSize.Format((ulong)bytes)} of free space");
            await PauseAsync(cancellation);
        }
    }

    private async Task<AddOutcome> AddAsync(Job job, AddOrder order, CancellationToken cancellation)
    {
        var phase = "scanning";
        var progress = new Relay(p => job.Progress.Set(phase, p.Bytes, p.TotalBytes));
        for (var changes = 0; ;)
        {
            try
            {
                return await adder.AddAsync(
                    order, progress,
                    next =>
                    {
                        phase = next;
                        job.Progress.Set(next, 0, 0);
                    },
                    cancellation);
            }
            catch (ControlException e) when (e.Code == "changed" && ++changes <= MaxChanges)
            {
                // A file shared with another model looks changed when it gains or loses a hard link.
                await PauseAsync(cancellation);
            }
            catch (ControlException e) when (e.Code == "no-charter")
            {
                // After a start, it takes a while to receive the charter from another node.
                job.Progress.Wait(e.Message);
                await PauseAsync(cancellation);
            }
        }
    }

    private Task PauseAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(origins.Pace.OriginRetryMs), clock.Time, cancellation);

    private sealed class Relay(Action<WeightProgress> report) : IProgress<WeightProgress>
    {
        public void Report(WeightProgress value) => report(value);
    }
}
