using System.Threading.RateLimiting;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Runs or resumes a download job: waits for its donated folder, reserves space there, has an
/// <see cref="IDownloadSource"/> fetch the files, and adds the model to the network.
/// </summary>
internal sealed class DownloadJobRunner(
    IEnumerable<IDownloadSource> sources, DownloadSpace space, ModelAdder adder, WorkPauseGate gate, Clock clock)
    : IDisposable
{
    private const int MaxChangedRetries = 3;

    // More concurrent downloads would only share the same bandwidth.
    private readonly ConcurrencyLimiter _slots = new(
        new() { PermitLimit = FileDescriptorBudget.DownloadEngines, QueueLimit = int.MaxValue });

    /// <summary>
    /// Runs a job while the node is not paused. A pause interrupts the job until the node resumes. A change of server,
    /// token or proxy also interrupts the job, which then continues with the new values.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<AddModelResult> RunAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            if (gate.Reasons is [var reason, ..])
                job.Progress.SetWaiting($"paused {reason.Description}: {reason.Remedy}");
            await gate.WaitUntilOpenAsync(cancellation);
            using var unpaused = CancellationTokenSource.CreateLinkedTokenSource(
                cancellation, gate.PauseToken, job.AccessChanged);
            try
            {
                return await RunInSlotAsync(job, unpaused.Token);
            }
            catch (OperationCanceledException)
                when (unpaused.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // The next iteration waits for the pause to end, and uses the current server.
            }
        }
    }

    public void Dispose() => _slots.Dispose();

    private async Task<AddModelResult> RunInSlotAsync(DownloadJob job, CancellationToken cancellation)
    {
        var source = sources.First(source => source.CanDownload(job.Stored));
        // A missing disk or token can take days, so the job waits for them before it takes a slot.
        var donation = await space.WaitForDonationAsync(job, cancellation);
        job.NeedsToken = source.NeedsToken(job, job.Stored.GetDownloadFolder(donation.Path));
        if (job.NeedsToken)
        {
            job.Progress.SetWaiting("Hugging Face requires your token: set HF_TOKEN and add the model again");
            await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, cancellation);
        }
        // A torrent takes no slot: its peers may be offline for days, which would block other downloads.
        using var slot = job.Stored.IsTorrent ? null : await _slots.AcquireAsync(cancellationToken: cancellation);
        while (true)
        {
            using (var attempt = new DownloadAttempt(job, await space.WaitForDonationAsync(job, cancellation), space))
                if (await TryRunAsync(source, attempt, cancellation) is { } result)
                    return result;
            await Task.Delay(space.RetryInterval, clock.Time, cancellation);
        }
    }

    /// <summary>Downloads and adds the model; returns null if the disk is offline or full.</summary>
    private async Task<AddModelResult?> TryRunAsync(
        IDownloadSource source, DownloadAttempt attempt, CancellationToken cancellation)
    {
        var job = attempt.Job;
        try
        {
            var result = await AddAsync(job, await source.DownloadAsync(attempt, cancellation), cancellation);
            attempt.Reservation?.Complete();
            attempt.Folder.Delete();
            return result;
        }
        catch (CommandException e) when (e.Code == DownloadSpace.DonationReturnedCode)
        {
            attempt.Folder.Delete();
            throw;
        }
        catch (IOException e) when (DiskErrorClassifier.IsNoSpace(e) || space.IsUnwritable(job.Stored.Donation))
        {
            job.Progress.SetWaiting(e.Message);
            return null;
        }
    }

    private async Task<AddModelResult> AddAsync(
        DownloadJob job, AddModelRequest request, CancellationToken cancellation)
    {
        var progress = new AddModelProgress(
            (phase, hashed) => job.Progress.Set(phase, hashed?.Bytes ?? 0, hashed?.TotalBytes ?? 0));
        for (var changes = 0; ;)
        {
            try
            {
                return await adder.AddAsync(request, progress, cancellation);
            }
            catch (CommandException e) when (e.Code == "changed" && ++changes <= MaxChangedRetries)
            {
                // A file shared with another model looks changed when it gains or loses a hard link.
            }
            catch (CommandException e) when (e.Code == "no-charter")
            {
                // After a start, it takes a while to receive the network rules from another node.
                job.Progress.SetWaiting(e.Message);
            }
            await Task.Delay(space.RetryInterval, clock.Time, cancellation);
        }
    }
}
