using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Runs or resumes a download job: waits for its donated folder, reserves space there, has an
/// <see cref="IDownloadSource"/> fetch the files, and adds the model to the network.
/// </summary>
internal sealed class DownloadJobRunner(
    IDownloadSource huggingFace, IDownloadSource torrents, DonationLedger ledger, WebSeedRegistry origins,
    ModelAdder adder, Clock clock)
{
    private const string DonationReturnedCode = "donation-returned";
    private const int MaxChangedRetries = 3;

    private static readonly TimeSpan _evictionInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Waits until the donated disk is online and any required Hugging Face access token is supplied. This can take
    /// days. The caller must cancel the wait and call again when the job's server, token or proxy changes.
    /// </summary>
    /// <exception cref="CommandException">The job's folder is no longer donated.</exception>
    public async Task WaitUntilReadyAsync(DownloadJob job, CancellationToken cancellation)
    {
        var donation = await WaitForDonationAsync(job, cancellation);
        job.NeedsToken = GetSource(job).NeedsToken(job, job.Stored.GetDownloadFolder(donation.Path));
        if (!job.NeedsToken) return;
        job.Progress.SetWaiting("Hugging Face requires your token: set HF_TOKEN and add the model again");
        await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, cancellation);
    }

    /// <summary>Downloads and adds the model, waiting while the disk is offline or full.</summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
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

    /// <summary>Deletes a job's downloaded files, unless the model was added to the network.</summary>
    public async Task DiscardAsync(StoredDownloadJob stored)
    {
        if (ledger.GetStatus(stored.Donation) is not { IsWritable: true } status) return;
        var folder = stored.GetDownloadFolder(status.Donation.Path);
        await Task.Run(folder.Delete);
        await ledger.RecountAsync(stored.Donation, CancellationToken.None);
    }

    private IDownloadSource GetSource(DownloadJob job) => job.Stored.IsTorrent ? torrents : huggingFace;

    private async Task<AddModelResult> AttemptAsync(DownloadJob job, CancellationToken cancellation)
    {
        var donation = await WaitForDonationAsync(job, cancellation);
        var folder = job.Stored.GetDownloadFolder(donation.Path);
        SpaceReservation? reservation = null;
        var attempt = new DownloadAttempt(
            job, donation, folder, async bytes => reservation = await ReserveAsync(job, bytes, cancellation),
            () => CheckDonation(job));
        try
        {
            var request = await GetSource(job).DownloadAsync(attempt, cancellation);
            var result = await AddAsync(job, request, cancellation);
            reservation?.Complete();
            folder.Delete();
            return result;
        }
        catch (CommandException e) when (e.Code == DonationReturnedCode)
        {
            folder.Delete();
            throw;
        }
        finally
        {
            reservation?.Dispose();
        }
    }

    /// <summary>Throws if the owner has ended or is ending the donation of the job's folder.</summary>
    private void CheckDonation(DownloadJob job)
    {
        if (ledger.GetStatus(job.Stored.Donation) is null or { State: DonatedFolderState.Returning })
            throw CreateNotDonatedError(job, CommandExitCode.Refused, DonationReturnedCode);
    }

    private static CommandException CreateNotDonatedError(DownloadJob job, CommandExitCode exit, string code) => new(
        exit, code,
        $"{job.Stored.Model} was being downloaded to a folder that is no longer donated: add the model again " +
        "to download it elsewhere");

    private async Task<Donation> WaitForDonationAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.GetStatus(job.Stored.Donation)
                ?? throw CreateNotDonatedError(job, CommandExitCode.Failure, "donation-gone");
            if (status.IsWritable) return status.Donation;
            job.Progress.SetWaiting(status.Reason);
            await DelayAsync(cancellation);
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
                + (hasCache ? "; cached parts will be deleted once their copies elsewhere are verified" : ""));
            if (hasCache) ledger.Cache.Request(job.Stored.Donation, bytes);
            await (hasCache ? Task.Delay(_evictionInterval, clock.Time, cancellation) : DelayAsync(cancellation));
        }
    }

    private async Task<AddModelResult> AddAsync(
        DownloadJob job, AddModelRequest request, CancellationToken cancellation)
    {
        var phase = "scanning";
        var progress = new SynchronousHashProgress(p => job.Progress.Set(phase, p.Bytes, p.TotalBytes));
        for (var changes = 0; ;)
        {
            try
            {
                return await adder.AddAsync(request, progress, StartPhase, cancellation);
            }
            catch (CommandException e) when (e.Code == "changed" && ++changes <= MaxChangedRetries)
            {
                // A file shared with another model looks changed when it gains or loses a hard link.
                await DelayAsync(cancellation);
            }
            catch (CommandException e) when (e.Code == "no-charter")
            {
                // After a start, it takes a while to receive the network rules from another node.
                job.Progress.SetWaiting(e.Message);
                await DelayAsync(cancellation);
            }
        }

        void StartPhase(string next)
        {
            phase = next;
            job.Progress.Set(next, 0, 0);
        }
    }

    private Task DelayAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(origins.Timings.OriginRetryMs), clock.Time, cancellation);
}
