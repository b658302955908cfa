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
public sealed class DownloadScheduler(
    DownloadSpace space, DonationLedger ledger, SwarmHandle swarm, FollowedHandoverExplainer handovers, Clock clock)
    : IDisposable
{
    // Longer than any holder's night.
    private static readonly TimeSpan _maxHandoverWait = TimeSpan.FromDays(1);

    // A backfill on a hung disk never yields.
    private static readonly TimeSpan _maxYieldWait = TimeSpan.FromSeconds(5);

    // More concurrent downloads would only share the same bandwidth.
    private readonly Dictionary<AddTrigger, ConcurrencyLimiter> _slots = Enum.GetValues<AddTrigger>().ToDictionary(
        trigger => trigger,
        _ => new ConcurrencyLimiter(
            new() { PermitLimit = FileDescriptorBudget.DownloadEngines, QueueLimit = int.MaxValue }));

    private readonly ConcurrentDictionary<DownloadAttempt, Task> _downloading = new();
    private readonly IntakeSpace _intake = ledger.Intake;

    internal async Task<Donation> WaitForDonationAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.GetStatus(job.Stored.Donation)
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
            StopWaiting(attempt.Job);
            _downloading.Remove(attempt, out _);
            ended.SetResult();
        }
    }

    internal bool MustYield(DownloadJob job) => job.IsBackfill && _downloading.Any(other =>
        other.Key.Job is { IsBackfill: false, Stored.TakesSlot: true, Progress.Current.Wait: null });

    /// <summary>Waits until the attempt has its space and a slot, and returns where its files go.</summary>
    /// <exception cref="CommandException">The job's folder is no longer donated.</exception>
    internal async Task<DownloadLayout> AdmitAsync(
        DownloadAttempt attempt, IReadOnlyList<HubFile> files, CancellationToken cancellation)
    {
        var job = attempt.Job;
        await InterruptBackfillAsync(job, cancellation);
        var layout = await WaitForSpaceAsync(attempt, files, cancellation);
        StopWaiting(job);
        if (job.Stored.IsFollowed) space.Incoming[job] = layout;
        if (job.Stored.PlacesFilesSeparately) PlaceFiles(attempt, layout);
        if (!job.Stored.TakesSlot) return layout;
        var slot = _slots[job.Stored.Trigger].AcquireAsync(cancellationToken: cancellation);
        if (!slot.IsCompleted) job.Progress.Wait(JobWaitKind.Turn, "other downloads must finish first");
        attempt.Slot = await slot;
        await InterruptBackfillAsync(job, cancellation);
        return layout;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var slots in _slots.Values) slots.Dispose();
    }

    private void PlaceFiles(DownloadAttempt attempt, DownloadLayout layout)
    {
        foreach (var donation in ledger.GetStatus().Select(status => status.Donation))
            foreach (var file in layout.Files.Where(file => file.Donation == donation.Id))
                attempt.Folder.Redirect(file.Path, attempt.Job.Stored.GetDownloadFolder(donation.Path));
    }

    private async Task InterruptBackfillAsync(DownloadJob job, CancellationToken cancellation)
    {
        job.Progress.Resume();
        var backfill = _downloading.Where(each => !each.Key.Reservations.IsEmpty && MustYield(each.Key.Job)).ToList();
        foreach (var (other, _) in backfill) other.Yield();
        await Task.WhenAll(backfill.Select(each => each.Value)).WaitAsync(_maxYieldWait, clock.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<DownloadLayout> WaitForSpaceAsync(
        DownloadAttempt attempt, IReadOnlyList<HubFile> files, CancellationToken cancellation)
    {
        var (job, started) = (attempt.Job, clock.Time.GetTimestamp());
        for (; ; await Task.Delay(space.RetryInterval, clock.Time, cancellation))
        {
            await WaitForDonationAsync(job, cancellation);
            space.CheckDonation(job, job.Stored.Donation);
            if (MustYield(job))
            {
                job.Progress.Wait(JobWaitKind.Turn, "a new release or a model that you added is downloaded first");
                continue;
            }
            var current = space.ReadLayout(job.Stored, files, attempt.Folder);
            // A backfill that has data on disk must finish, because only then can that space be handed over.
            var isLast = job.IsBackfill && current.Files.All(file => file.MissingBytes == file.Bytes);
            // Otherwise it leaves room for a new publication.
            var spared = ledger.GetStatus().Where(_ => isLast)
                .ToDictionary(d => d.Donation.Id, d => _intake.GetPublicationBytes(d.Donation));
            var layout = FindLayout(job.Stored, current, spared);
            if (layout is not null && TryReserve(attempt, layout, spared, isLast && IsBehindOthers(job))) return layout;
            if (layout is null) _intake.Requests.Remove(job.Number, out _);
            ReportWait(job, current, canFit: layout is not null, clock.Time.GetElapsedTime(started));
        }
    }

    private DownloadLayout? FindLayout(StoredDownloadJob job, DownloadLayout current, Dictionary<Guid, long> spared) =>
        space.ListRoom(job)
            .Select(room => room.ToDictionary(d => d.Key, d => d.Value - spared.GetValueOrDefault(d.Key)))
            .Select(room => space.Fit(job, current, room)).FirstOrDefault(fitted => fitted is not null);

    /// <summary>Reserves all the space of a layout, or else asks for it to be freed.</summary>
    private bool TryReserve(
        DownloadAttempt attempt, DownloadLayout layout, Dictionary<Guid, long> spared, bool mustWait)
    {
        var (job, needed) = (attempt.Job, layout.GetNeededBytes());
        var donations = ledger.GetStatus().RemoveAll(d => !needed.ContainsKey(d.Donation.Id));
        var wanted = donations.ToDictionary(d => d.Donation.Id, d => needed[d.Donation.Id]
            + (job.Stored.IsFollowed && needed[d.Donation.Id] > 0 ? DownloadSpace.SlackBytes : 0)
            + spared.GetValueOrDefault(d.Donation.Id));
        if (donations.All(d => wanted[d.Donation.Id] <= d.AvailableBytes) && !mustWait)
            attempt.Reservations =
                [.. needed.Select(d => ledger.TryReserve(d.Key, d.Value)).OfType<SpaceReservation>()];
        var isReserved = attempt.Reservations.Length == needed.Count;
        // The next model is probably as large as this one.
        var isShort = !isReserved || (job.Stored.IsFollowed
            && (_intake.IsHandingOver || ledger.GetStatus().Sum(d => d.AvailableBytes) < job.Stored.Bytes));
        if (isShort && (job.Stored.IsFollowed || _intake.IsFollowing))
            _intake.HandOverUntilMs = clock.Now.MonotonicMs + swarm.Timings.IntentTtlMs;
        if (isReserved) return true;
        attempt.Release();
        _intake.Requests[job.Number] = wanted;
        return false;
    }

    /// <summary>Whether a more urgent or older job is waiting for space that is being freed.</summary>
    private bool IsBehindOthers(DownloadJob job) => _downloading.Select(each => each.Key.Job).Any(other =>
        _intake.Requests.ContainsKey(other.Number) && !other.Progress.NeedsOwner
        && (!other.IsBackfill || other.Number < job.Number));

    private void ReportWait(DownloadJob job, DownloadLayout layout, bool canFit, TimeSpan waited)
    {
        var isBusy = ledger.GetStatus().Any(d => d.ReservedBytes > 0);
        var advice = _intake.Obstacle is { } obstacle ? handovers.Explain(obstacle) : null;
        var (detail, isBlocked) = ExplainWait(canFit, advice?.Obstacle, isBusy);
        // After a start, it takes a while to learn what this node and the others store.
        var timeout = isBlocked ? TimeSpan.FromMilliseconds(3 * swarm.Timings.StartupQuietMs) : _maxHandoverWait;
        var bytes = ByteSize.Format(layout.Files.Sum(file => file.MissingBytes));
        var reason = $"this node cannot yet spare {bytes} of free space{detail}";
        var remedy = RemedyAction.DonateMore.Suggest(command => $"Donate more with {command}");
        if (canFit && isBlocked && advice is not null) remedy = remedy.Or(advice.Remedies);
        var isStalled = waited >= timeout && (isBlocked || !isBusy);
        var stall = !isStalled ? null : new Diagnostic(
            DiagnosticKinds.ModelNotAdded, job.Stored.Model, $"{job.Stored.Model} is waiting: {reason}", remedy);
        job.Progress.WaitForSpace(isBlocked ? $"{reason}. {remedy}" : reason, stall);
    }

    /// <summary>Returns the end of the wait's description, and whether somebody must act to end it.</summary>
    private (string Detail, bool IsBlocked) ExplainWait(bool canFit, string? obstacle, bool isBusy)
    {
        if (!canFit) return ("", true);
        if (_intake.IsHandingOver)
            return ("; followed models will be deleted once enough other nodes are online and prove their copies: " +
                "see `weightswarm donate`", false);
        if (obstacle is not null) return ($". {obstacle}", true);
        if (isBusy) return ("; other downloads must finish first", false);
        return ("; handed-over data will be deleted once its copies elsewhere are verified", false);
    }

    private void StopWaiting(DownloadJob job)
    {
        _intake.Requests.Remove(job.Number, out _);
        job.Progress.Resume(only: JobWaitKind.Space);
    }
}
