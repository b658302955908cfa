using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A warning for the owner about a download job. The text is a sentence without a full stop.</summary>
internal sealed record DownloadJobWarning(int Number, string Model, string Text);

/// <summary>
/// Runs the jobs that download models from Hugging Face or by BitTorrent and add them to the network. A job belongs to
/// the daemon: it outlives the command that started it and resumes after a restart.
/// </summary>
internal sealed partial class DownloadJobManager : BackgroundLoop
{
    // More concurrent downloads would only share the same bandwidth.
    private const int MaxRunning = FileDescriptorBudget.DownloadEngines;

    // How long finished jobs stay listed, so that a user who closed the terminal can see the result.
    private static readonly TimeSpan _retention = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private readonly BackgroundTaskGroup _running = new();
    private readonly SemaphoreSlim _slots = new(MaxRunning, MaxRunning);
    private readonly TaskCompletionSource<CancellationToken> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly DownloadJobRunner _runner;
    private readonly DownloadJobStore _store;
    private readonly DownloadStorageSelector _donations;
    private readonly ModelAdder _adder;
    private readonly TorrentDownloader _torrents;
    private readonly SwarmHandle _swarm;
    private readonly WorkPauseGate _gate;
    private readonly Clock _clock;
    private readonly ILogger _log;
    private ImmutableSortedDictionary<int, DownloadJob> _jobs = ImmutableSortedDictionary<int, DownloadJob>.Empty;

    public DownloadJobManager(
        DaemonOptions options, StateFolder state, NodeStore store, DonationLedger ledger, WebSeedRegistry origins,
        ModelAdder adder, SwarmHandle swarm, TorrentDownloader torrents, IdenticalFileFinder identical,
        WorkPauseGate gate, BandwidthLimiter bandwidth, TrafficMeter traffic, HttpServerPorts web,
        GitCommitCatalogueMatcher commits, Clock clock, ILoggerFactory logs)
    {
        (_adder, _swarm, _clock, _torrents, _gate) = (adder, swarm, clock, torrents, gate);
        _log = logs.CreateLogger<DownloadJobManager>();
        _store = new DownloadJobStore(state, logs.CreateLogger<DownloadJobStore>());
        _donations = new DownloadStorageSelector(ledger, identical);
        var planner = new HuggingFaceAddPlanner(options, web, origins, commits, adder, clock);
        Lookups = new HuggingFaceLookupRunner(this, planner, _donations, commits, swarm, clock);
        var huggingFace = new HuggingFaceDownloader(
            options, store, ledger, origins, identical, bandwidth, traffic, clock);
        _runner = new DownloadJobRunner(huggingFace, torrents, ledger, origins, adder, clock);
    }

    /// <summary>Looks up models on Hugging Face or a mirror, and starts their download jobs.</summary>
    internal HuggingFaceLookupRunner Lookups { get; }

    /// <summary>Names (ORG/MODEL) of the models being downloaded.</summary>
    internal IEnumerable<string> Fetching =>
        _jobs.Values.Where(job => !job.IsFinished && !job.IsPreview).Select(job => job.Stored.Model);

    /// <summary>Lists all jobs, oldest first.</summary>
    internal IReadOnlyCollection<DownloadJob> List() => [.. _jobs.Values];

    /// <summary>Warnings about download jobs that failed or are waiting for a Hugging Face access token.</summary>
    public IEnumerable<DownloadJobWarning> Warnings => _jobs.Values.Select(GetWarning).OfType<DownloadJobWarning>();

    /// <summary>Plans how to add a torrent, using metadata fetched from peers. Starts no download or job.</summary>
    /// <exception cref="CommandException">The torrent is unavailable or may not be added.</exception>
    internal async Task<TorrentAddPlan> PlanAsync(TorrentAddRequest request, CancellationToken cancellation)
    {
        var plan = await _torrents.PlanAsync(request, cancellation);
        var wanted = CreateStoredJob(plan, request);
        if (_jobs.Values.FirstOrDefault(job => job.IsFinished && job.Stored.Exit == 0 && job.Stored.IsSame(wanted)) is
            { Stored: var done })
            plan = plan with
            {
                Preserved = await _swarm.QueryNetworkAsync(core => FindPreserved(core, done), cancellation),
            };
        if (plan.Preserved is not null) return plan;
        // Otherwise the licence comes from the model card, once it has been downloaded.
        if (plan.Licence.Length > 0) await _adder.CheckNewAsync(plan.Name, plan.Licence, "", cancellation);
        _donations.Choose(wanted, files: [], earlier: null);
        return plan;
    }

    /// <summary>Starts downloading a torrent, or returns the job that is already doing so.</summary>
    /// <exception cref="CommandException">No donated folder has enough free space.</exception>
    internal Task<DownloadJob> StartAsync(
        TorrentAddPlan plan, TorrentAddRequest request, CancellationToken cancellation) => StartAsync(
        CreateStoredJob(plan, request), files: [], folder => folder.PrepareTorrent(plan.Source),
        new HuggingFaceConnection(plan.Magnet, Token: "", ProxyEnvironmentVariables.None), lookup: null, cancellation);

    /// <summary>Cancels a job, given its number or model, and deletes its download. Forgets a finished job.</summary>
    /// <exception cref="CommandException">There is no such job.</exception>
    internal async Task CancelAsync(string name)
    {
        var job = _jobs.Values.LastOrDefault(
            job => FormattableString.Invariant($"{job.Number}") == name
                || ModelReference.Parse(name).Name.Equals(job.Stored.Model, StringComparison.OrdinalIgnoreCase))
            ?? throw new CommandException(
                CommandExitCode.NotFound, "no-such-job", $"there is no job '{name}'; `weightswarm jobs` lists them");
        await job.StopAsync(reason: null);
        // A lookup may have started its download just before it was cancelled.
        if (job.Found?.Download is { } download) await (job = download).StopAsync(reason: null);
        await _runner.DiscardAsync(job.Stored);
        Forget(job);
    }

    /// <summary>
    /// Fails every running job when the node changes networks, because the owner agreed to publish the model in the
    /// current network only. Keeps the downloaded files.
    /// </summary>
    internal async Task StopForNetworkChangeAsync()
    {
        await _started.Task;
        foreach (var job in _jobs.Values.Where(job => !job.IsFinished))
        {
            var reason = NetworkMembershipService.NetworkChanged(job.Stored.Model);
            await job.StopAsync(reason);
            if (job.Found?.Download is { } download) await download.StopAsync(reason);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var oldest = (_clock.Time.GetUtcNow() - _retention).ToUnixTimeMilliseconds();
        lock (_lock)
            foreach (var stored in _store.List())
                if (stored.EndedMs == 0) StartJob(stored, stored.RestoreAccess(), stopping);
                else if (stored.EndedMs < oldest) _store.Remove(stored.Number);
                else _jobs = _jobs.Add(stored.Number, RestoreFinished(stored));
        _started.SetResult(stopping);
        try
        {
            await _running.Failed.WaitAsync(stopping);
        }
        finally
        {
            // Wait for the jobs, because the services they write to must outlive them.
            Task ends;
            lock (_lock) ends = Task.WhenAll(_jobs.Values.Where(job => !job.IsFinished).Select(job => job.Done));
            await ends.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing) _slots.Dispose();
    }

    /// <summary>Starts a job that fetches a model's metadata, or returns an identical job that is running.</summary>
    internal async Task<DownloadJob> StartLookupAsync(
        StoredDownloadJob wanted, HuggingFaceConnection access, bool isPreview,
        Func<DownloadJob, CancellationToken, Task> work, CancellationToken cancellation)
    {
        var stopping = await _started.Task.WaitAsync(cancellation);
        lock (_lock)
        {
            var same = _jobs.Values.FirstOrDefault(job => job is { IsFinished: false, IsPreview: false }
                && job.Access == access && wanted.Lookup!.IsSame(job.Stored.Lookup)
                && (job.Stored.Licence, job.Stored.Copies, job.Stored.Force)
                == (wanted.Licence, wanted.Copies, wanted.Force));
            if (same is not null && !isPreview) return same;
            var started = new DownloadJob(wanted with { Number = GetNextNumber() }, access) { IsPreview = isPreview };
            if (!isPreview) _store.Save(started.Stored);
            return StartJob(started, ended => work(started, ended), stopping);
        }
    }

    /// <summary>
    /// Starts a download job, or returns an identical job that is running. Removes <paramref name="lookup"/>, the job
    /// that fetched the model's metadata, if there is one.
    /// </summary>
    internal async Task<DownloadJob> StartAsync(
        StoredDownloadJob wanted, IReadOnlyList<HuggingFaceFile> files, Action<ModelDownloadFolder> prepare,
        HuggingFaceConnection access, DownloadJob? lookup, CancellationToken cancellation)
    {
        var stopping = await _started.Task.WaitAsync(cancellation);
        lock (_lock)
        {
            cancellation.ThrowIfCancellationRequested();
            var job = _jobs.Values.FirstOrDefault(job => job.Stored.IsSame(wanted));
            if (job is { IsFinished: false })
            {
                if (!wanted.IsTorrent) SwitchAccess(job, access);
            }
            else
            {
                var donation = _donations.Choose(wanted, files, job?.Stored.Donation);
                var stored = wanted with
                {
                    Number = job?.Number ?? lookup?.Number ?? GetNextNumber(),
                    Donation = donation.Id,
                    StartedMs = _clock.Now.UnixMs,
                };
                prepare(stored.GetDownloadFolder(donation.Path));
                _store.Save(stored);
                job = StartJob(stored, access, stopping);
            }
            if (lookup is not null) Forget(lookup);
            return job;
        }
    }

    /// <summary>
    /// Switches a running download to the server, token and proxy of a later <c>add</c> of the same model.
    /// </summary>
    private void SwitchAccess(DownloadJob job, HuggingFaceConnection access)
    {
        var current = job.Access;
        // A token is kept only for the server that it was given for.
        if (access.Hub == current.Hub && access.Token.Length == 0) access = access with { Token = current.Token };
        if (access == current) return;
        var stored = job.Stored.WithAccess(access);
        if (stored != job.Stored) _store.Save(stored);
        job.Stored = stored;
        job.SetAccess(access);
    }

    private int GetNextNumber() => _jobs.Keys.DefaultIfEmpty(0).Max() + 1;

    private static StoredDownloadJob CreateStoredJob(TorrentAddPlan plan, TorrentAddRequest request) => new(
        0, plan.Name.ToString(), request.Revision, plan.Magnet, plan.Licence, request.Copies, request.Force, Guid.Empty,
        plan.Bytes, 0);

    private static CatalogueEntry? FindPreserved(Core.Swarm.SwarmCore core, StoredDownloadJob done)
    {
        var known = core.View?.Models.Select(m => m.Entry).FirstOrDefault(
            entry => entry.Active && entry.Model == done.Model && entry.Revision == done.Revision);
        return known is not null && ModelSourceFinder.GetSlicesWithoutSource(core?.Snapshot, known.ModelId).IsEmpty
            ? known : null;
    }

    private static DownloadJobWarning? GetWarning(DownloadJob job) =>
        job.Stored.Exit != 0 && !job.IsPreview
            ? new(job.Number, job.Stored.Model, $"{job.Stored.Model} was not added: {job.Stored.Problem}")
        : !job.IsFinished && job.NeedsToken
            ? new(job.Number, job.Stored.Model,
                $"{job.Stored.Model} cannot be downloaded: {job.Progress.Current.WaitReason}")
            : null;

    private static DownloadJob RestoreFinished(StoredDownloadJob stored)
    {
        var job = new DownloadJob(stored, stored.RestoreAccess());
        if (stored.Exit != 0)
            job.Fail(new CommandException((CommandExitCode)stored.Exit, stored.Code, stored.Problem));
        return job;
    }

    private DownloadJob StartJob(StoredDownloadJob stored, HuggingFaceConnection access, CancellationToken stopping)
    {
        var job = new DownloadJob(stored, access);
        return StartJob(
            job,
            ended => stored.Lookup is { } lookup ? Lookups.ResumeAsync(job, lookup, ended) : DownloadAsync(job, ended),
            stopping);
    }

    private DownloadJob StartJob(DownloadJob job, Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        _jobs = _jobs.SetItem(job.Number, job);
        _running.Start(() => RunAsync(job, work, stopping));
        return job;
    }

    private async Task DownloadAsync(DownloadJob job, CancellationToken cancellation)
    {
        var added = job.Added = await RunUnlessPausedAsync(job, cancellation);
        SaveResult(job, stored => stored.IsTorrent ? stored with { Revision = added.Entry.Revision } : stored);
        LogAdded(job.Stored.Model, job.Stored.Hub);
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
                CommandExitCode.Incomplete, "stopped",
                $"the daemon is stopping; the download of {job.Stored.Model} resumes when it starts again"));
        }
        catch (OperationCanceledException)
        {
            job.Fail(new CommandException(CommandExitCode.Failure, "cancelled", $"{job.Stored.Model} was cancelled"));
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            Fail(job, e as CommandException ?? new CommandException(
                DiskErrorClassifier.IsNoSpace(e) ? CommandExitCode.NoSpace : CommandExitCode.Failure, "disk",
                e.Message));
        }
        catch (Exception e)
        {
            // A job processes untrusted input. If it crashed the daemon, it would do so again after every restart.
            LogUnexpected(job.Stored.Model, e);
            Fail(job, new CommandException(
                CommandExitCode.Failure, "failure",
                $"the download of {job.Stored.Model} failed unexpectedly: {e.Message}; the daemon's log has details"));
        }
    }

    private void Fail(DownloadJob job, CommandException problem)
    {
        if (!job.IsPreview) LogFailed(job.Stored.Model, problem.Message);
        try
        {
            SaveResult(
                job,
                stored => stored with { Problem = problem.Message, Code = problem.Code, Exit = (int)problem.Exit });
        }
        finally
        {
            job.Fail(problem);
        }
    }

    /// <summary>
    /// Runs a job while the node is not paused. A pause interrupts the job until the node resumes. A change of server,
    /// token or proxy also interrupts the job, which then continues with the new values.
    /// </summary>
    private async Task<AddModelResult> RunUnlessPausedAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            if (_gate.Reasons is [var reason, ..])
                job.Progress.SetWaiting($"paused {reason.Description}: {reason.Remedy}");
            await _gate.WaitUntilOpenAsync(cancellation);
            using var unpaused = CancellationTokenSource.CreateLinkedTokenSource(
                cancellation, _gate.PauseToken, job.AccessChanged);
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

    private async Task<AddModelResult> RunInSlotAsync(DownloadJob job, CancellationToken cancellation)
    {
        await _runner.WaitUntilReadyAsync(job, cancellation);
        // A torrent takes no slot: its peers may be offline for days, which would block other downloads.
        if (job.Stored.IsTorrent) return await _runner.RunAsync(job, cancellation);
        await _slots.WaitAsync(cancellation);
        try
        {
            return await _runner.RunAsync(job, cancellation);
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <summary>Marks a job as finished, with the given changes.</summary>
    internal void SaveResult(DownloadJob job, Func<StoredDownloadJob, StoredDownloadJob> change)
    {
        lock (_lock)
        {
            job.Stored = change(job.Stored) with { EndedMs = _clock.Now.UnixMs };
            if (!job.IsPreview) _store.Save(job.Stored);
        }
    }

    internal void Forget(DownloadJob job)
    {
        lock (_lock)
        {
            // Another job may have taken over the number.
            if (_jobs.GetValueOrDefault(job.Number) != job) return;
            _jobs = _jobs.Remove(job.Number);
            if (!job.IsPreview) _store.Remove(job.Number);
        }
    }

    [LoggerMessage(2301, LogLevel.Information, "Downloaded {Model} from {Hub} and added it")]
    private partial void LogAdded(string model, string hub);

    [LoggerMessage(2302, LogLevel.Warning, "{Model} was not added: {Problem}")]
    private partial void LogFailed(string model, string problem);

    [LoggerMessage(2309, LogLevel.Error, "The download of {Model} failed unexpectedly")]
    private partial void LogUnexpected(string model, Exception problem);
}
