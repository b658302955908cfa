using System.Collections.Concurrent;
using System.Threading.RateLimiting;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// Gives downloads their disk space and then a slot. A backfill gives up its space, connections and bandwidth while any
/// other download from a server can proceed. Thread-safe.
/// </summary>
public sealed class DownloadScheduler(DownloadSpace space, DonationLedger ledger, SwarmHandle swarm, Clock clock)
    : IDisposable
{
    // A backfill on a hung disk never yields.
    private static readonly TimeSpan _maxYieldWait = TimeSpan.FromSeconds(5);

    // More concurrent downloads would only share the same bandwidth.
    private readonly Dictionary<AddTrigger, ConcurrencyLimiter> _slots = Enum.GetValues<AddTrigger>().ToDictionary(
        trigger => trigger,
        _ => new ConcurrencyLimiter(
            new() { PermitLimit = FileDescriptorBudget.DownloadEngines, QueueLimit = int.MaxValue }));

    private readonly ConcurrentDictionary<DownloadAttempt, Task> _downloading = new();

    internal async Task<Donation> WaitForDonationAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.GetDownloadStatus(job.Stored.Donation)
                ?? throw DownloadSpace.CreateNotDonatedError(job, ErrorCode.DonationGone);
            if (status.IsWritable) return status.Donation;
            job.Progress.Wait(JobWaitKind.Disk, status.Reason);
            await Task.Delay(space.RetryInterval, clock.Time, cancellation);
        }
    }

    /// <summary>Downloads the files. Returns null if the attempt yielded to a more urgent download.</summary>
    internal async Task<AddModelRequest?> RunAsync(
        IDownloader downloader, DownloadAttempt attempt, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, attempt.Yielded);
        _downloading[attempt] = ended.Task;
        try
        {
            return await downloader.DownloadAsync(attempt, either.Token);
        }
        catch (OperationCanceledException) when (attempt.Yielded.IsCancellationRequested)
        {
            attempt.Release();
            return null;
        }
        finally
        {
            attempt.Slot?.Dispose();
            attempt.Job.Progress.Resume(only: JobWaitKind.Space);
            _downloading.Remove(attempt, out _);
            ended.SetResult();
        }
    }

    internal bool MustYield(DownloadJob job) => job.IsBackfill && _downloading.Any(other =>
        other.Key.Job is { IsBackfill: false, Stored.TakesSlot: true, Progress.Current.Wait: null });

    /// <summary>
    /// Waits until the attempt has its space and a slot. Release the attempt's space before calling it again.
    /// </summary>
    /// <param name="attempt">The attempt.</param>
    /// <param name="files">The files to reserve space for; empty for a torrent.</param>
    /// <param name="findObstacle">Says why this node must hold all of a hub's model; null for other sources.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>The leading bytes of each file to keep, by path; null to keep everything.</returns>
    /// <exception cref="CommandException">The job's folder is no longer donated.</exception>
    internal async Task<Dictionary<string, long>?> AdmitAsync(
        DownloadAttempt attempt, IReadOnlyList<HubFile> files, Func<Task<string?>>? findObstacle,
        CancellationToken cancellation)
    {
        var job = attempt.Job;
        await InterruptBackfillAsync(job, cancellation);
        var kept = await WaitForSpaceAsync(attempt, files, findObstacle, cancellation);
        attempt.IsAdmitted = true;
        job.Progress.Resume(only: JobWaitKind.Space);
        space.UnreservedBytes[job] = kept is null ? 0 : job.Stored.Bytes - kept.Values.Sum();
        if (!job.Stored.TakesSlot) return kept;
        var slot = _slots[job.Stored.Trigger].AcquireAsync(cancellationToken: cancellation);
        if (!slot.IsCompleted) job.Progress.Wait(JobWaitKind.Turn, "other downloads must finish first");
        attempt.Slot = await slot;
        await InterruptBackfillAsync(job, cancellation);
        return kept;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var slots in _slots.Values) slots.Dispose();
    }

    private async Task InterruptBackfillAsync(DownloadJob job, CancellationToken cancellation)
    {
        job.Progress.Resume();
        var backfill = _downloading.Where(each => each.Key.IsAdmitted && MustYield(each.Key.Job)).ToList();
        foreach (var (other, _) in backfill) other.Yield();
        await Task.WhenAll(backfill.Select(each => each.Value)).WaitAsync(_maxYieldWait, clock.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Dictionary<string, long>?> WaitForSpaceAsync(
        DownloadAttempt attempt, IReadOnlyList<HubFile> files, Func<Task<string?>>? findObstacle,
        CancellationToken cancellation)
    {
        var (job, started) = (attempt.Job, clock.Time.GetTimestamp());
        for (string? obstacle = null; ; await Task.Delay(space.RetryInterval, clock.Time, cancellation))
        {
            await WaitForDonationAsync(job, cancellation);
            space.CheckDonation(job);
            if (MustYield(job))
            {
                job.Progress.Wait(JobWaitKind.Turn, "a new release or a model that you added is downloaded first");
                continue;
            }
            var stored = findObstacle is null ? null : attempt.Folder.ReadStoredBytes(files);
            var storedBytes = stored?.Values.Sum() ?? attempt.Folder.GetAllocatedBytes();
            var missingBytes = Math.Max(0, job.Stored.CountBytes(files) - storedBytes);
            attempt.Reservation = await space.TryReserveAsync(job.Stored, missingBytes);
            if (attempt.Reservation is not null) return null;
            // After a start, it takes a while to receive the network rules, which say who may catalogue a model.
            if (findObstacle is not null && swarm.Charter is not null && (obstacle ??= await findObstacle()) is null)
            {
                (var kept, attempt.Reservation) = await space.ReservePartAsync(job.Stored, files, stored!);
                return kept;
            }
            // No donation gives the state folder space.
            if (obstacle is not null && job.Stored.Donation == Guid.Empty)
                throw DownloadSpace.CreateOneNodeError(job.Stored, obstacle);
            ReportWait(job, missingBytes, obstacle, clock.Time.GetElapsedTime(started));
        }
    }

    private void ReportWait(DownloadJob job, long missingBytes, string? obstacle, TimeSpan waited)
    {
        var reason = $"this node cannot yet spare {ByteSize.Format(missingBytes)} of free space";
        if (obstacle is not null) reason += $", and must hold all of the model, because {obstacle}";
        var remedy = RemedyAction.DonateMore.Suggest(command => $"Donate more with {command}");
        // After a start, it takes a while to learn what this node and the others store.
        var isStalled = waited >= TimeSpan.FromMilliseconds(3 * swarm.Timings.StartupQuietMs);
        var stall = !isStalled ? null : new Diagnostic(
            DiagnosticKinds.ModelNotAdded, job.Stored.Model, $"{job.Stored.Model} is waiting: {reason}", remedy);
        job.Progress.WaitForSpace($"{reason}. {remedy}", stall);
    }
}
