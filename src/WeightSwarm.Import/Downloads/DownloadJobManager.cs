using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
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
    HubAddPlanner planner, DonationLedger ledger, Clock clock, ILogger<DownloadJobManager> log)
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
        var named = _jobs.Values.Where(one => HasName(one, name)).ToList();
        var open = named.FindAll(one => one.Stored.Outcome != JobOutcome.Succeeded);
        if (open.Count > 1)
            throw new CommandException(
                ErrorCode.Ambiguous, $"'{name}' matches {open.Count} jobs; give a number from `weightswarm jobs`");
        var job = open.FirstOrDefault() ?? named.LastOrDefault()
            ?? throw new CommandException(
                ErrorCode.NoSuchJob, $"there is no job '{name}'; `weightswarm jobs` lists them");
        await job.StopAsync(reason: null);
        // A lookup may have started its download just before it was cancelled.
        if (job.Download is { } download) await (job = download).StopAsync(reason: null);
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

    private bool HasName(DownloadJob job, string text)
    {
        const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
        static string Normalise(string name) => DatasetName.ToCatalogueName(LegacyModelNames.Resolve(name));
        if (FormattableString.Invariant($"{job.Number}") == text) return true;
        var (wanted, tag) = ModelReference.Parse(text).SplitTag();
        if (!Normalise(wanted.Name).Equals(Normalise(job.Stored.Model), AnyCase)) return false;
        var hasRevision = job.Stored.Revision.StartsWith(wanted.Revision, AnyCase)
            || (job.Stored.Revision.Length == 0 && wanted.Revision == GitRef.Main);
        if (hasRevision && tag.Length + wanted.Path.Length == 0) return true;
        if (job.Stored is HubLookupJob lookup)
            return hasRevision && ModelReference.Parse(lookup.Lookup.Model).SplitTag() is var typed
                && typed.Tag.Equals(tag, AnyCase) && typed.Reference.Path == wanted.Path;

        var model = job.Stored is HubDownloadJob && ledger.GetStatus(job.Stored.Donation) is { } status
            ? job.Stored.GetDownloadFolder(status.Donation.Path).ReadModel() : null;
        var paths = (model?.Files.Select(file => file.Path) ?? job.Added?.Paths ?? []).ToList();
        var aliases = model?.Aliases ?? job.Added?.Commit.Aliases;
        if (!hasRevision && aliases?.FindRef(GitRef.Shorten(wanted.Revision)) is null) return false;
        if (tag.Length == 0) return paths.Exists(path => ModelReference.Selects(wanted.Path, path));
        // A quantisation must not cancel the download of a whole repository.
        return GgufQuantisationSelector.ListTags(paths) is [_] && !GgufQuantisationSelector.Select(paths, tag).IsEmpty;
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
            if (job.Download is { } download) await download.StopAsync(reason);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var oldest = (clock.Time.GetUtcNow() - _retention).ToUnixTimeMilliseconds();
        lock (_lock)
            // An earlier attempt that failed may have loaded some.
            foreach (var stored in store.List().Where(stored => !_jobs.ContainsKey(stored.Number)))
                if (stored.Outcome == JobOutcome.Running) Resume(DownloadJob.Restore(stored, clock.Time), stopping);
                else if (stored.EndedMs < oldest && stored is not { IsFollowed: true, Outcome: JobOutcome.Failed })
                    store.Remove(stored.Number);
                else _jobs = _jobs.Add(stored.Number, DownloadJob.Restore(stored, clock.Time));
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
            var same = _jobs.Values.FirstOrDefault(job => job is { IsFinished: false, IsPreview: false }
                && wanted.IsSame(job.Stored) && job.Access == access
                && (job.Stored.Licence, job.Stored.Copies, job.Stored.Force)
                == (wanted.Licence, wanted.Copies, wanted.Force));
            if (same is not null && !isPreview) return same;
            var started = new DownloadJob(wanted with { Number = GetNextNumber() }, access, clock.Time)
            {
                IsPreview = isPreview,
            };
            if (!isPreview) store.Save(started.Stored);
            return StartJob(started, ended => LookUpAsync(started, request, wait, ended), stopping);
        }
    }

    /// <summary>
    /// Starts a download job, or returns an identical job that is running. Removes <paramref name="lookup"/>, the job
    /// that fetched the model's metadata, if there is one.
    /// </summary>
    /// <exception cref="CommandException">The donated folders have too little space.</exception>
    public async Task<DownloadJob> StartAsync(DownloadPlan plan, DownloadJob? lookup, CancellationToken cancellation)
    {
        var stopping = await _started.Task.WaitAsync(cancellation);
        lock (_lock)
        {
            cancellation.ThrowIfCancellationRequested();
            var job = _jobs.Values.FirstOrDefault(job => job.Stored.IsSame(plan.Job));
            if (job is { IsFinished: false })
            {
                // A rule must not redirect a user's download, and a user's command takes over a rule's.
                if (plan.Job.Trigger < job.Stored.Trigger)
                    store.Save(job.Stored = job.Stored with { Trigger = plan.Job.Trigger });
                if (plan.Job is FoundCommitJob repeated) Repeat(job, repeated);
                if (job.Stored is CataloguedTorrentJob && plan.Job is CataloguedTorrentJob { IsFollowed: false })
                {
                    // The command may name other seeders, so the attempt restarts with them.
                    Prepare(job, plan, space.Choose(plan, job.Stored.Donation));
                    job.Restart();
                }
                if (plan.Access is { } access && (job.Stored.IsFollowed || !plan.Job.IsFollowed))
                    SwitchAccess(job, access);
            }
            else
            {
                cleaner.Keep(plan.Job);
                var superseded = job is null ? FindSuperseded(plan.Job) : null;
                var donation = space.Choose(plan, (job ?? superseded)?.Stored.Donation);
                if (superseded is not null)
                    plan = plan.TakingFilesFrom(superseded.Stored.GetDownloadFolder(donation.Path));
                var stored = plan.Job with
                {
                    Number = job?.Number ?? lookup?.Number ?? GetNextNumber(),
                    Donation = donation.Id,
                    StartedMs = clock.Now.UnixMs,
                };
                var isRetry = stored is HubDownloadJob { IsFollowed: true } && job?.Stored.Code != ErrorCode.Unwanted;
                var earlierProblem = isRetry ? job?.Stored.Problem : null;
                job = new DownloadJob(stored, plan.Access, clock.Time) { EarlierProblem = earlierProblem ?? "" };
                Prepare(job, plan, donation);
                store.Save(stored);
                Resume(job, stopping);
            }
            if (lookup is not null) Forget(lookup);
            return job;
        }
    }

    /// <summary>Applies a later <c>add --anywhere</c> to its running job. A waiting job searches at once.</summary>
    private void Repeat(DownloadJob job, FoundCommitJob repeated)
    {
        if (job.Stored is not FoundCommitJob stored) return;
        var isWaiting = job.IsWaitingForHolder;
        var licence = repeated.Licence.Length > 0 ? repeated.Licence : stored.Licence;
        job.Stored = stored with { Search = repeated.Search, Licence = licence };
        store.Save(job.Stored);
        job.SkipsAbsentHolders |= isWaiting && repeated.Force;
        if (isWaiting || stored.Search is null) job.Restart();
    }

    /// <summary>Finds a rule's failed download of another commit of the repository that a rule now downloads.</summary>
    private DownloadJob? FindSuperseded(StoredDownloadJob next) => next is not HubDownloadJob { IsFollowed: true }
        ? null : _jobs.Values.LastOrDefault(job =>
            job.Stored is HubDownloadJob { IsFollowed: true, Outcome: JobOutcome.Failed }
            && job.Stored.Model == next.Model);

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

    /// <summary>
    /// Switches a running download to the server, token and proxy of a later <c>add</c> of the same model.
    /// </summary>
    private void SwitchAccess(DownloadJob job, HubConnection access)
    {
        var current = job.Access;
        // A token is kept only for the server that it was given for.
        if (access.Hub == current.Hub && access.Token.Length == 0) access = access with { Token = current.Token };
        if (access == current) return;
        var stored = (HubJob)job.Stored with { Source = access.Hub, Proxy = access.StorableProxy };
        if (stored != job.Stored) store.Save(stored);
        job.Stored = stored;
        job.Restart(access);
    }

    private int GetNextNumber() => _jobs.Keys.DefaultIfEmpty(0).Max() + 1;

    private DownloadJob Resume(DownloadJob job, CancellationToken stopping)
    {
        if (job.Stored is not HubLookupJob { Lookup: var lookup })
            return StartJob(job, ended => DownloadAsync(job, ended), stopping);
        var request = new HubAddRequest(lookup.Model, job.Stored.GetOptions())
        {
            Hub = job.Access.Hub,
            Files = lookup.Files,
            Proxy = job.Access.Proxy,
        };
        return StartJob(job, ended => LookUpAsync(job, request, TimeSpan.Zero, ended), stopping);
    }

    private DownloadJob StartJob(DownloadJob job, Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        _jobs = _jobs.SetItem(job.Number, job);
        StartTask($"The download of {job.Stored.Model}", () => RunAsync(job, work, stopping), stopping);
        return job;
    }

    private async Task LookUpAsync(
        DownloadJob job, HubAddRequest request, TimeSpan wait, CancellationToken cancellation)
    {
        var found = job.Found = await planner.LookUpAsync(job, request, wait, cancellation);
        if (!job.IsPreview && found.Download is { } plan) job.Download = await StartAsync(plan, job, cancellation);
        else SaveResult(job, stored => stored with { Model = $"{found.Plan.Name}", Revision = found.Plan.Revision });
    }

    private async Task DownloadAsync(DownloadJob job, CancellationToken cancellation)
    {
        var added = job.Added = await runner.RunAsync(job, cancellation);
        // The planned size was that of the files on offer.
        if (job.Stored is FoundCommitJob)
            lock (_lock) job.Stored = job.Stored with { Bytes = added.Commit.Bytes };
        SaveResult(job, stored => stored is TorrentJob
            ? stored with { Revision = added.Commit.Revision, Problem = job.Shortfall?.Note ?? "" } : stored);
        LogAdded(job.Stored.Model, job.Stored.Source);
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
                Disk.Classify(e) == DiskError.Full ? ExitCode.NoSpace : ExitCode.Failure, ErrorCode.Disk,
                e.Message));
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
            job.Stored = change(job.Stored) with { EndedMs = clock.Now.UnixMs };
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
