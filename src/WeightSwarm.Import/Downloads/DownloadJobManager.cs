using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Runs the jobs that download models from Hugging Face or by BitTorrent and add them to the network. A job belongs to
/// the daemon: it outlives the command that started it and resumes after a restart.
/// </summary>
public sealed partial class DownloadJobManager(
    DownloadJobStore store, DownloadJobRunner runner, DownloadSpace space, DownloadCleaner cleaner,
    HubAddPlanner planner, DownloadJobFinder finder, DownloadTakeover takeover, Clock clock,
    ILogger<DownloadJobManager> log)
    : BackgroundLoop, IDiagnosticSource, INetworkChangeListener
{
    // How long finished jobs stay listed, so that a user who closed the terminal can see the result. A failed
    // followed job stays until it is cancelled, because its files may be all that is left of the model.
    private static readonly TimeSpan _retention = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<CancellationToken> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ImmutableSortedDictionary<int, DownloadJob> _jobs = ImmutableSortedDictionary<int, DownloadJob>.Empty;

    /// <summary>Names (ORG/MODEL) of the models being downloaded.</summary>
    public IEnumerable<string> Fetching =>
        _jobs.Values.Where(job => !job.IsFinished && !job.IsPreview).Select(job => job.Stored.Model);

    /// <summary>Completes when the stored jobs are loaded.</summary>
    internal Task Started => _started.Task;

    /// <summary>Lists all jobs, oldest first.</summary>
    public IReadOnlyCollection<DownloadJob> List() => [.. _jobs.Values];

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _jobs.Values.Select(job => job.Diagnose()).OfType<Diagnostic>();

    /// <summary>Cancels a job, given its number or model, and deletes its download. Forgets a finished job.</summary>
    /// <exception cref="CommandException">No job matches, or several downloads do.</exception>
    public async Task CancelAsync(string name)
    {
        var job = finder.Find(_jobs.Values, name);
        await job.StopAsync(reason: null);
        // A lookup may have started its download just before it was cancelled.
        if (job.Source.Successor is { } download)
        {
            await download.StopAsync(reason: null);
            job = download;
        }
        await DiscardAsync(job);
    }

    /// <summary>
    /// Fails every running job when the node changes networks, because the owner agreed to publish the model in the
    /// current network only. Keeps the downloaded files.
    /// </summary>
    public async Task StopForNetworkChangeAsync()
    {
        await _started.Task;
        foreach (var job in _jobs.Values.Where(job => !job.IsFinished))
        {
            var reason = NetworkMembershipService.NetworkChanged(job.Stored.Model);
            await job.StopAsync(reason);
            if (job.Source.Successor is { } download) await download.StopAsync(reason);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        Load(stopping);
        _started.SetResult(stopping);
        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
        }
        finally
        {
            // Wait for the jobs, because the services they write to must outlive them.
            Task ends;
            lock (_lock) ends = Task.WhenAll(_jobs.Values.Where(job => !job.IsFinished).Select(job => job.Done));
            await ends.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Starts a job that looks a model up once the server's rate limit allows, or returns an identical job that is
    /// running. Unless it is a preview, the job then becomes the download, which keeps its number.
    /// </summary>
    internal async Task<DownloadJob> StartLookupAsync(
        HubAddRequest request, TimeSpan wait, bool isPreview, CancellationToken cancellation)
    {
        var (wanted, access) = planner.PlanLookup(request);
        var stopping = await _started.Task.WaitAsync(cancellation);
        lock (_lock)
        {
            if (!isPreview && _jobs.Values.FirstOrDefault(IsIdentical) is { } same) return same;
            var source = new HubLookupSource(access);
            var job = new DownloadJob(wanted with { Number = GetNextNumber() }, source, clock.Time)
            {
                IsPreview = isPreview,
            };
            if (!isPreview) store.Save(job.Stored);
            StartJob(job, ended => LookUpAsync(job, source, request, wait, ended), stopping);
            return job;
        }

        bool IsIdentical(DownloadJob job) =>
            job is { IsFinished: false, IsPreview: false, Source: HubLookupSource lookup }
            && lookup.Access == access && wanted.IsSame(job.Stored)
            && (job.Stored.Licence, job.Stored.Copies, job.Stored.Force)
                == (wanted.Licence, wanted.Copies, wanted.Force);
    }

    /// <summary>
    /// Starts a download job, or returns an identical job that is running. A new job takes over the files of
    /// unfinished downloads of its repository. Removes <paramref name="lookup"/>, the job that fetched the model's
    /// metadata, if there is one.
    /// </summary>
    /// <exception cref="CommandException">The donated folders have too little space.</exception>
    public async Task<DownloadJob> StartAsync(DownloadPlan plan, DownloadJob? lookup, CancellationToken cancellation)
    {
        var stopping = await _started.Task.WaitAsync(cancellation);
        var replaced = ListReplaced(plan);
        if (replaced.Count > 0)
        {
            // Nothing is stopped for a job that cannot start, and after that the job must start.
            space.Choose(plan);
            cancellation.ThrowIfCancellationRequested();
            cancellation = CancellationToken.None;
            foreach (var (earlier, _) in replaced) await earlier.StopAsync(CreateReplacedError(plan.Job));
        }

        DownloadJob? job;
        lock (_lock)
        {
            cancellation.ThrowIfCancellationRequested();
            job = _jobs.Values.FirstOrDefault(one => one.Stored.IsSame(plan.Job));
            if (job is { IsFinished: false }) Repeat(job, plan);
            else job = StartNew(plan, job?.Stored, job?.Number ?? lookup?.Number ?? GetNextNumber(), stopping);
            if (lookup is not null) Forget(lookup);
        }
        if (job.PendingPrepare is null)
            foreach (var (earlier, _) in replaced.Where(one => one.IsCovered))
                await DiscardReplacedAsync(earlier);
        return job;
    }

    private static CommandException CreateReplacedError(StoredDownloadJob next) => new(
        ErrorCode.Cancelled,
        $"a later 'add' has replaced this download with one of {next.Model}@{next.Revision}, which continues with " +
        "the files that they share");

    /// <summary>
    /// Lists the running and failed jobs that a user's new download replaces. One that it does not cover stays as a
    /// failed job, because some of the weights that it was to preserve are still missing.
    /// </summary>
    private List<(DownloadJob Job, bool IsCovered)> ListReplaced(DownloadPlan plan)
    {
        var isRunning = _jobs.Values.Any(job => !job.IsFinished && job.Stored.IsSame(plan.Job));
        if (isRunning || plan.Job.IsFollowed) return [];
        return
        [
            .. takeover.List(plan, _jobs.Values).Where(earlier => earlier.IsReplaced).Join(
                _jobs.Values, earlier => earlier.Job.Number, job => job.Number,
                (earlier, job) => (job, earlier.IsCovered)),
        ];
    }

    /// <summary>
    /// Removes a replaced job. If it still has complete weights, which the lab has changed since, they may exist
    /// nowhere else, so it stays as a failed job. A rule removes its own jobs.
    /// </summary>
    private async Task DiscardReplacedAsync(DownloadJob job)
    {
        if (job.Stored is not { IsFollowed: false, Outcome: JobOutcome.Failed }) return;
        var isEmptied = await cleaner.TryDropWeightsAsync(job.Stored, CancellationToken.None);
        // The owner may have cancelled or restarted it meanwhile.
        if (isEmptied && _jobs.GetValueOrDefault(job.Number) == job) await DiscardAsync(job);
    }

    private async Task DiscardAsync(DownloadJob job)
    {
        try
        {
            await cleaner.DiscardAsync(job.Stored);
        }
        finally
        {
            // A job that stayed stored would resume after a restart, and publish its model.
            Forget(job);
        }
    }

    /// <summary>Loads the stored jobs, and resumes those that were running.</summary>
    private void Load(CancellationToken stopping)
    {
        var oldestMs = (clock.Time.GetUtcNow() - _retention).ToUnixTimeMilliseconds();
        lock (_lock)
        {
            // An earlier attempt that failed may have loaded some.
            foreach (var stored in store.List().Where(stored => !_jobs.ContainsKey(stored.Number)))
            {
                var isKept = stored.EndedMs >= oldestMs || stored is { IsFollowed: true, Outcome: JobOutcome.Failed };
                if (!stored.IsFinished) Resume(DownloadJob.Restore(stored, clock.Time), stopping);
                else if (isKept) _jobs = _jobs.Add(stored.Number, DownloadJob.Restore(stored, clock.Time));
                else store.Remove(stored.Number);
            }
        }
    }

    /// <summary>Applies a later <c>add</c> of the same model to its running job.</summary>
    private void Repeat(DownloadJob job, DownloadPlan plan)
    {
        // A user's command takes over a rule's download.
        if (plan.Job.Trigger < job.Stored.Trigger) Save(job.Stored with { Trigger = plan.Job.Trigger });
        var effect = job.Source.Repeat(job.Stored, plan, Save);
        if (effect == RepeatEffect.PrepareAndRestart) Prepare(job, plan, space.Choose(plan, job.Stored.Donation));
        if (effect != RepeatEffect.None) job.Restart();

        void Save(StoredDownloadJob changed)
        {
            store.Save(changed);
            job.Update(changed);
        }
    }

    /// <summary>Starts a job, in the folder of the <paramref name="finished"/> job that it repeats, if any.</summary>
    private DownloadJob StartNew(
        DownloadPlan plan, StoredDownloadJob? finished, int number, CancellationToken stopping)
    {
        cleaner.Keep(plan.Job);
        var donation = space.Choose(plan, finished?.Donation);
        var stored = plan.Job with { Number = number, Donation = donation.Id, StartedMs = clock.Now.UnixMs };
        foreach (var earlier in takeover.List(plan, running: []).Where(one => one.Job.IsFinished))
            plan = plan.Then(() => TakeFiles(earlier.Job, stored));

        var job = new DownloadJob(stored, stored.CreateSource(plan.Access), clock.Time);
        if (finished is not null) job.Source.OnRetry(stored, finished);
        Prepare(job, plan, donation);
        store.Save(stored);
        Resume(job, stopping);
        return job;
    }

    private void TakeFiles(StoredDownloadJob from, StoredDownloadJob to)
    {
        lock (_lock)
        {
            // A hung disk can postpone this until the other job has been started again.
            var isStillStopped = _jobs.GetValueOrDefault(from.Number) is { IsFinished: true };
            if (isStillStopped) takeover.MoveFiles(from, to);
        }
    }

    /// <summary>Prepares a job's folder, or leaves that to its next attempt if the disk hangs.</summary>
    private static void Prepare(DownloadJob job, DownloadPlan plan, Donation donation)
    {
        try
        {
            plan.Prepare(job.Stored.GetDownloadFolder(donation.Path));
            job.PendingPrepare = null;
        }
        catch (VolumeNotRespondingException)
        {
            job.PendingPrepare = plan.Prepare;
        }
    }

    private int GetNextNumber() => _jobs.Keys.DefaultIfEmpty(0).Max() + 1;

    private void Resume(DownloadJob job, CancellationToken stopping)
    {
        if (job is { Stored: HubLookupJob stored, Source: HubLookupSource source })
            StartJob(job, ended => LookUpAsync(job, source, stored.ToRequest(), TimeSpan.Zero, ended), stopping);
        else
        {
            // At once, so that the next download cannot count on the same space.
            space.UnreservedBytes[job] = job.Stored.Bytes;
            StartJob(job, ended => DownloadAsync(job, ended), stopping);
        }
    }

    private void StartJob(DownloadJob job, Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        _jobs = _jobs.SetItem(job.Number, job);
        StartTask($"The download of {job.Stored.Model}", () => RunAsync(job, work, stopping), stopping);
    }

    private async Task LookUpAsync(
        DownloadJob job, HubLookupSource source, HubAddRequest request, TimeSpan wait, CancellationToken cancellation)
    {
        var found = await planner.LookUpAsync(job, source.Access, request, wait, cancellation);
        source.Found = found;
        if (!job.IsPreview && found.Download is { } plan) source.Download = await StartAsync(plan, job, cancellation);
        else SaveResult(job, stored => stored with { Model = $"{found.Name}", Revision = found.Revision });
    }

    private async Task DownloadAsync(DownloadJob job, CancellationToken cancellation)
    {
        try
        {
            job.Added = await runner.RunAsync(job, cancellation);
        }
        finally
        {
            space.UnreservedBytes.TryRemove(job, out _);
        }
        SaveResult(job, stored => job.Source.Complete(stored, job.Added));
        LogAdded(job.Stored.Model, job.Stored.Url);
    }

    private async Task RunAsync(DownloadJob job, Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, job.Cancelled);
        try
        {
            await work(ended.Token);
            job.Succeed();
        }
        catch (OperationCanceledException) when (job.CancelReason is { } reason)
        {
            Fail(job, reason);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The job resumes at the next start.
            job.Fail(new CommandException(
                ErrorCode.Stopped,
                $"the daemon is stopping; the download of {job.Stored.Model} resumes when it starts again"));
        }
        catch (OperationCanceledException)
        {
            job.Fail(new CommandException(ErrorCode.Cancelled, $"{job.Stored.Model} was cancelled"));
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            Fail(job, e as CommandException ?? new CommandException(
                Disk.Classify(e) == DiskError.Full ? ErrorCode.NoSpace : ErrorCode.Disk, e.Message));
        }
        catch (Exception e)
        {
            Fail(job, new CommandException(
                ErrorCode.Failure,
                $"the download of {job.Stored.Model} failed unexpectedly: {e.Message}; the daemon's log has details"));
            throw;
        }
    }

    private void Fail(DownloadJob job, CommandException problem)
    {
        if (!job.IsPreview) LogFailed(job.Stored.Model, problem.Message);
        try
        {
            SaveResult(job, stored => stored.WithError(problem));
        }
        finally
        {
            job.Fail(problem);
        }
    }

    /// <summary>Marks a job as finished, with the given changes.</summary>
    private void SaveResult(DownloadJob job, Func<StoredDownloadJob, StoredDownloadJob> change)
    {
        lock (_lock)
        {
            job.Update(change(job.Stored) with { EndedMs = clock.Now.UnixMs });
            if (!job.IsPreview) store.Save(job.Stored);
        }
    }

    internal void Forget(DownloadJob job)
    {
        lock (_lock)
        {
            // Another job may have taken over the number.
            if (_jobs.GetValueOrDefault(job.Number) != job) return;
            _jobs = _jobs.Remove(job.Number);
            if (!job.IsPreview) store.Remove(job.Number);
        }
    }

    [LoggerMessage(2301, LogLevel.Information, "Downloaded {Model} from {Hub} and added it")]
    private partial void LogAdded(string model, string hub);

    [LoggerMessage(2302, LogLevel.Warning, "{Model} was not added: {Problem}")]
    private partial void LogFailed(string model, string problem);
}
