using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Runs or resumes a download job: waits for its donated folder, reserves space there, has an
/// <see cref="IDownloader"/> fetch the files, and adds the model to the network.
/// </summary>
public sealed partial class DownloadJobRunner(
    IEnumerable<IDownloader> downloaders, DownloadSpace space, DownloadScheduler scheduler, DownloadCleaner cleaner,
    ModelAdder adder, HistoryRequests history, WorkPauseGate gate, Clock clock, ILogger<DownloadJobRunner> log)
{
    private const int MaxChangedRetries = 3;

    /// <summary>
    /// Runs a job while the node is not paused. A pause interrupts the job until the node resumes. A change of server,
    /// token or proxy also interrupts the job, which then continues with the new values.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    internal async Task<AddModelResult> RunAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            if (gate.Fetches.Reasons is [var reason, ..])
                job.Progress.Wait(JobWaitKind.Pause, $"paused {reason.Description}: {reason.Remedy}");
            await gate.Fetches.WaitUntilOpenAsync(cancellation);
            using var unpaused = CancellationTokenSource.CreateLinkedTokenSource(
                cancellation, gate.Fetches.PauseToken, job.Restarted);
            try
            {
                return await RunUnpausedAsync(job, unpaused.Token);
            }
            catch (OperationCanceledException)
                when (unpaused.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // The next iteration waits for the pause to end, and uses the current server.
            }
        }
    }

    private async Task<AddModelResult> RunUnpausedAsync(DownloadJob job, CancellationToken cancellation)
    {
        var downloader = downloaders.First(downloader => downloader.CanDownload(job.Stored));
        // A missing disk or token can take days, so the job waits for them before it takes a slot.
        if (await NeedsTokenAsync(downloader, job, cancellation))
        {
            job.Progress.Wait(
                JobWaitKind.Token, "Hugging Face requires your token: set HF_TOKEN and add the model again");
            await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, cancellation);
        }
        job.Progress.Resume(only: JobWaitKind.Token);
        while (true)
        {
            var donation = await scheduler.WaitForDonationAsync(job, cancellation);
            using (var attempt = new DownloadAttempt(job, donation, space, scheduler))
                if (await TryRunAsync(downloader, attempt, cancellation) is { } result)
                    return result;
            await Task.Delay(space.RetryInterval, clock.Time, cancellation);
        }
    }

    private async Task<bool> NeedsTokenAsync(IDownloader downloader, DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var donation = await scheduler.WaitForDonationAsync(job, cancellation);
            var folder = job.Stored.GetDownloadFolder(donation.Path);
            if (donation.Disk.RunOr<bool?>(null, () => downloader.NeedsToken(job, folder)) is { } needs) return needs;
        }
    }

    /// <summary>Downloads and adds the model; returns null if a disk is offline or full, or the job yielded.</summary>
    private async Task<AddModelResult?> TryRunAsync(
        IDownloader downloader, DownloadAttempt attempt, CancellationToken cancellation)
    {
        var job = attempt.Job;
        try
        {
            if (job.PendingPrepare is { } prepare)
            {
                prepare(attempt.Folder);
                job.PendingPrepare = null;
            }
            if (await scheduler.RunAsync(downloader, attempt, cancellation) is not { } request) return null;
            var result = await AddAsync(downloader, attempt, request, cancellation);
            if (ExcludedFileMessages.FindSecretsWarning(result.Notes) is { } warning)
                LogLeftOut(result.Commit.ShortName, warning);
            if (job.Stored is HubDownloadJob { Problem: { Length: > 0 } unusable })
                LogLeftOut(result.Commit.ShortName, unusable);
            attempt.Reservation?.Complete();
            // Only then is some of the reserved space free again.
            if (request.Provenance.IsArriving) await cleaner.DiscardAsync(job.Stored);
            else cleaner.DeleteFolders(job.Stored);
            history.Changed.Set();
            return result;
        }
        catch (CommandException e) when (e.Code is ErrorCode.DonationReturned or ErrorCode.Rejected
            || (e.Code == ErrorCode.NoSeeder && !job.Stored.KeepsFilesWithoutSeeder))
        {
            await cleaner.DiscardAsync(job.Stored);
            throw;
        }
        catch (CommandException e) when (job.Source.DescribeKeptFiles(job.Stored, attempt.Folder) is { } kept)
        {
            throw new CommandException(e, $"{e.Message}; {kept}");
        }
        catch (IOException e) when (Disk.Classify(e) is DiskError.Full or DiskError.NotResponding
            || space.IsUnwritable(job.Stored.Donation))
        {
            job.Progress.Wait(JobWaitKind.Disk, e.Message);
            if (e is NoSpaceForFileException { Path.Length: > 0 } full)
                await space.MoveOffFullDiskAsync(job.Stored, full.Path, cancellation);
            return null;
        }
    }

    private async Task<AddModelResult> AddAsync(
        IDownloader downloader, DownloadAttempt attempt, AddModelRequest request, CancellationToken cancellation)
    {
        var job = attempt.Job;
        var progress = new AddModelProgress(
            (phase, hashed) => job.Progress.Set(phase, hashed?.Bytes ?? 0, hashed?.TotalBytes ?? 0));
        for (var changes = 0; ;)
        {
            try
            {
                return await (downloader.TryAddAsync(attempt, request, progress, cancellation)
                    ?? adder.AddAsync(request, progress, cancellation));
            }
            catch (CommandException e) when (e.Code == ErrorCode.Changed && ++changes <= MaxChangedRetries)
            {
                // A file shared with another model looks changed when it gains or loses a hard link.
            }
            catch (CommandException e) when (e.Code == ErrorCode.NoCharter)
            {
                // After a start, it takes a while to receive the network rules from another node.
                job.Progress.Wait(JobWaitKind.Rules, e.Message);
            }
            await Task.Delay(space.RetryInterval, clock.Time, cancellation);
        }
    }

    [LoggerMessage(2343, LogLevel.Warning, "{Model}: {Warning}")]
    private partial void LogLeftOut(string model, string warning);
}
