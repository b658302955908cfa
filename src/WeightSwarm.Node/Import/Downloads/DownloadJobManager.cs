using WeightSwarm.Core.Content.Formats;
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

/// <summary>
/// Runs the jobs that download models from Hugging Face or by BitTorrent and add them to the network. A job belongs to
/// the daemon: it outlives the command that started it and resumes after a restart.
/// </summary>
internal sealed partial class DownloadJobManager : BackgroundLoop
{
    // More concurrent downloads would only share the same bandwidth.
    private const int MaxRunning = DescriptorBudget.DownloadEngines;

    // How long finished jobs stay listed, so that a user who closed the terminal can see the result.
    private static readonly TimeSpan _retention = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private readonly BackgroundTaskGroup _running = new();
    private readonly SemaphoreSlim _slots = new(MaxRunning, MaxRunning);
    private readonly TaskCompletionSource<CancellationToken> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly DownloadJobRunner _run;
    private readonly DownloadJobStore _store;
    private readonly DaemonOptions _options;
    private readonly DownloadOriginTracker _origins;
    private readonly ModelAdder _adder;
    private readonly GitCommitCatalogueMatcher _commits;
    private readonly TorrentDownloader _torrents;
    private readonly DonationLedger _ledger;
    private readonly IdenticalFileFinder _identical;
    private readonly SwarmCoreWorkQueue _inbox;
    private readonly WorkPauseGate _gate;
    private readonly Clock _clock;
    private readonly ILogger _log;
    private ImmutableSortedDictionary<int, DownloadJob> _jobs = ImmutableSortedDictionary<int, DownloadJob>.Empty;

    public DownloadJobManager(
        DaemonOptions options, StateFolder state, NodeStore store, DonationLedger ledger, DownloadOriginTracker origins,
        ModelAdder adder, SwarmCoreWorkQueue inbox, TorrentDownloader torrents, IdenticalFileFinder identical,
        WorkPauseGate gate, MonthlyTrafficCounter traffic,
        GitCommitCatalogueMatcher commits, Clock clock, BackgroundFailureHandler failure, ILoggerFactory logs)
        : base(failure)
    {
        (_options, _origins, _adder, _ledger, _inbox, _clock) = (options, origins, adder, ledger, inbox, clock);
        _log = logs.CreateLogger<DownloadJobManager>();
        _store = new DownloadJobStore(state, logs.CreateLogger<DownloadJobStore>());
        (_torrents, _identical, _gate, _commits) = (torrents, identical, gate, commits);
        _run = new DownloadJobRunner(options, store, ledger, origins, adder, torrents, identical, traffic, clock);
    }

    /// <summary>Names (ORG/MODEL) of the models being downloaded.</summary>
    internal IEnumerable<string> Fetching => _jobs.Values.Where(job => !job.IsFinished).Select(job => job.Stored.Model);

    /// <summary>Lists all jobs, oldest first.</summary>
    internal IReadOnlyCollection<DownloadJob> List() => [.. _jobs.Values];

    /// <summary>Warnings about download jobs that failed or are waiting for a Hugging Face access token.</summary>
    public IEnumerable<DownloadJobWarning> Warnings => _jobs.Values.Select(GetWarning).OfType<DownloadJobWarning>();

    /// <summary>
    /// Queries Hugging Face and plans which files to add, without downloading or starting a job.
    /// <paramref name="ownPort"/> is the port of this daemon's local HTTP server.
    /// </summary>
    /// <exception cref="ControlException">The model is unavailable or may not be added.</exception>
    internal async Task<HuggingFaceAddPlan> PlanAsync(
        HuggingFaceAddRequest request, int ownPort, CancellationToken cancellation)
    {
        var choice = HuggingFaceModelReference.Parse(request.Model, request.Hub, request.Endpoint, _options, ownPort)
            .WithRevision(request.Revision);
        var token = choice.FilterToken(request.Token);
        using var client = new HuggingFaceClient(choice, token, _options, () => _origins.Timings, _clock);
        var model = await new HuggingFaceModelReader(client, choice, token.Length > 0).ReadAsync(cancellation);
        var plan = await _commits.CompareAsync(HuggingFaceAddPlan.Create(request, choice, model), cancellation);
        if (plan.Known is null)
            await _adder.CheckNewAsync(plan.Name, plan.Licence, plan.LicenceProblem, cancellation);
        if (!plan.IsPreserved) ChooseDonation(CreateStoredJob(plan, request), plan.Model.Files, earlier: null);
        return plan;
    }

    /// <summary>Queries Hugging Face for the other models that the planned model depends on.</summary>
    internal async Task<RelatedModels> GetRelatedAsync(
        HuggingFaceAddPlan plan, string token, CancellationToken cancellation)
    {
        using var client = new HuggingFaceClient(
            plan.Choice, plan.Choice.FilterToken(token), _options, () => _origins.Timings, _clock);
        return await new HuggingFaceDependencyReader(client, plan.Choice.Hub, _clock)
            .ReadAsync(plan.Model, cancellation);
    }

    /// <summary>Plans how to add a torrent, using metadata fetched from peers. Starts no download or job.</summary>
    /// <exception cref="ControlException">The torrent is unavailable or may not be added.</exception>
    internal async Task<TorrentAddPlan> PlanAsync(TorrentAddRequest request, CancellationToken cancellation)
    {
        var plan = await _torrents.PlanAsync(request, cancellation);
        var wanted = CreateStoredJob(plan, request);
        if (_jobs.Values.FirstOrDefault(job => job.IsFinished && job.Stored.Exit == 0 && job.Stored.IsSame(wanted)) is
            { Stored: var done })
            plan = plan with
            {
                Preserved = await _inbox.QueryNetworkAsync(
                    core => FindKnown(core, done.Model, done.Revision) is (var known, true) ? known : null,
                    cancellation),
            };
        if (plan.Preserved is not null) return plan;
        // Otherwise the licence comes from the model card, once it has been downloaded.
        if (plan.Licence.Length > 0) await _adder.CheckNewAsync(plan.Name, plan.Licence, "", cancellation);
        ChooseDonation(wanted, files: [], earlier: null);
        return plan;
    }

    /// <summary>Starts downloading a model, or returns the job that is already doing so.</summary>
    /// <exception cref="ControlException">No donation has enough free space.</exception>
    internal Task<DownloadJob> StartAsync(
        HuggingFaceAddPlan plan, HuggingFaceAddRequest request, CancellationToken cancellation) => StartAsync(
        CreateStoredJob(plan, request), plan.Model.Files, folder => folder.Prepare(plan.Model),
        plan.Choice.FilterToken(request.Token), cancellation);

    /// <summary>Starts downloading a torrent, or returns the job that is already doing so.</summary>
    /// <exception cref="ControlException">No donation has enough free space.</exception>
    internal Task<DownloadJob> StartAsync(
        TorrentAddPlan plan, TorrentAddRequest request, CancellationToken cancellation) =>
        StartAsync(CreateStoredJob(plan, request), files: [], folder => folder.PrepareTorrent(plan.List), token: "",
            cancellation);

    /// <summary>Cancels a job, given its number or model, and deletes its download. Forgets a finished job.</summary>
    /// <exception cref="ControlException">There is no such job.</exception>
    internal async Task CancelAsync(string name)
    {
        var job = _jobs.Values.LastOrDefault(
            job => FormattableString.Invariant($"{job.Number}") == name
                || ModelReference.Parse(name).Name.Equals(job.Stored.Model, StringComparison.OrdinalIgnoreCase))
            ?? throw new ControlException(
                ControlExit.NotFound, "no-such-job", $"there is no job '{name}'; `weightswarm jobs` lists them");
        job.Cancel();
        if (!job.IsFinished) await ((Task)job.Done).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _run.DiscardAsync(job.Stored);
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
            job.Cancel(NetworkMembershipService.NetworkChanged(job.Stored.Model));
            await ((Task)job.Done).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var oldest = (_clock.Time.GetUtcNow() - _retention).ToUnixTimeMilliseconds();
        lock (_lock)
            foreach (var stored in _store.List())
                if (stored.EndedMs == 0) StartJob(stored, token: "", stopping);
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
            Task ends = Task.WhenAll(_jobs.Values.Where(job => !job.IsFinished).Select(job => job.Done));
            await ends.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing) _slots.Dispose();
    }

    private async Task<DownloadJob> StartAsync(
        StoredDownloadJob wanted, IReadOnlyList<HuggingFaceFile> files, Action<ModelDownloadFolder> prepare,
        string token, CancellationToken cancellation)
    {
        var stopping = await _started.Task.WaitAsync(cancellation);
        lock (_lock)
        {
            var same = _jobs.Values.FirstOrDefault(job => job.Stored.IsSame(wanted));
            if (same is { IsFinished: false })
            {
                // A job that runs against another hub must not get this hub's token.
                if (same.Stored.Hub == wanted.Hub) same.SetToken(token);
                return same;
            }
            var donation = ChooseDonation(wanted, files, same?.Stored.Donation);
            var stored = wanted with
            {
                Number = same?.Number ?? _jobs.Keys.DefaultIfEmpty(0).Max() + 1,
                Donation = donation.Id,
                StartedMs = _clock.Now.UnixMs,
            };
            prepare(stored.GetDownloadFolder(donation.Path));
            _store.Save(stored);
            return StartJob(stored, token, stopping);
        }
    }

    private static StoredDownloadJob CreateStoredJob(HuggingFaceAddPlan plan, HuggingFaceAddRequest request) => new(
        0, plan.Name.ToString(), plan.Revision, plan.Choice.Hub.ToString(), plan.Licence, request.Copies, request.Force,
        Guid.Empty, plan.Model.Bytes, 0);

    private static StoredDownloadJob CreateStoredJob(TorrentAddPlan plan, TorrentAddRequest request) => new(
        0, plan.Name.ToString(), request.Revision, plan.Magnet, plan.Licence, request.Copies, request.Force, Guid.Empty,
        plan.Bytes, 0);

    private static (Entry? Entry, bool IsPreserved) FindKnown(Core.Swarm.SwarmCore core, string model, string revision)
    {
        var known = core.View?.Models.Select(m => m.Entry).FirstOrDefault(
            entry => entry.Active && entry.Model == model && entry.Revision == revision);
        return (known, known is not null && ModelSourcePeerFinder.GetSlicesWithoutSource(core, known.ModelId).IsEmpty);
    }

    private static DownloadJobWarning? GetWarning(DownloadJob job) =>
        job.Stored.Exit != 0
            ? new(job.Number, job.Stored.Model, $"{job.Stored.Model} was not added: {job.Stored.Problem}")
        : !job.IsFinished && job.NeedsToken
            ? new(job.Number, job.Stored.Model,
                $"{job.Stored.Model} cannot be downloaded: {job.Progress.Current.WaitReason}")
            : null;

    private static DownloadJob RestoreFinished(StoredDownloadJob stored)
    {
        var job = new DownloadJob(stored);
        if (stored.Exit != 0)
            job.Fail(new ControlException((ControlExit)stored.Exit, stored.Code, stored.Problem));
        return job;
    }

    private Donation ChooseDonation(StoredDownloadJob wanted, IReadOnlyList<HuggingFaceFile> files, Guid? earlier)
    {
        var present = _ledger.GetStatus().Where(d => d is { State: DonatedFolderState.Present, IsWritable: true })
            .ToList();
        // A download that has already started stays in its donation.
        if (present.Find(d => d.Donation.Id == earlier
            || Directory.Exists(wanted.GetDownloadFolder(d.Donation.Path).Path)) is { } started)
            return started.Donation;
        var (best, _) = present.Select(d => (Status: d, ToCome: wanted.Bytes - CountHeldBytes(files, d.Donation)))
            .Where(d => d.ToCome <= d.Status.AvailableBytes).OrderBy(d => d.ToCome)
            .ThenByDescending(d => d.Status.AvailableBytes)
            .FirstOrDefault();
        if (best is not null) return best.Donation;
        var maxFreeBytes = present.Select(d => d.AvailableBytes).DefaultIfEmpty(0).Max();
        throw new ControlException(
            ControlExit.NoSpace, "no-room",
            $"{wanted.Model} needs {ByteSize.Format(wanted.Bytes)}, but " + (present.Count == 0
                ? "this node has no donation to store it in"
                : $"no donation on this node has more than {ByteSize.Format((ulong)maxFreeBytes)} free")
                + ": donate more with `weightswarm donate SIZE`"
                + (wanted.IsTorrent ? "" : ", or download only some files with --files"));
    }

    /// <summary>Returns the total size of the given files already in the donated folder for other models.</summary>
    private long CountHeldBytes(IReadOnlyList<HuggingFaceFile> files, Donation donation)
    {
        var held = _identical.GetHeldFiles(donation.Id);
        return files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
    }

    private DownloadJob StartJob(StoredDownloadJob stored, string token, CancellationToken stopping)
    {
        var job = new DownloadJob(stored);
        job.SetToken(token);
        _jobs = _jobs.SetItem(stored.Number, job);
        _running.Start(() => RunAsync(job, stopping));
        return job;
    }

    private async Task RunAsync(DownloadJob job, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, job.Cancelled);
        try
        {
            var outcome = await RunUnlessPausedAsync(job, ended.Token);
            SaveResult(job, job.Stored with
            {
                EndedMs = _clock.Now.UnixMs,
                Revision = job.Stored.IsTorrent ? outcome.Entry.Revision : job.Stored.Revision,
            });
            LogAdded(job.Stored.Model, job.Stored.Hub);
            job.Succeed(outcome);
        }
        catch (OperationCanceledException) when (job.CancelReason is { } reason)
        {
            Fail(job, reason);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The job resumes at the next start.
            job.Fail(new ControlException(
                ControlExit.Incomplete, "stopped",
                $"the daemon is stopping; the download of {job.Stored.Model} resumes when it starts again"));
        }
        catch (OperationCanceledException)
        {
            job.Fail(new ControlException(ControlExit.Failure, "cancelled", $"{job.Stored.Model} was cancelled"));
        }
        catch (Exception e) when (e is ControlException or IOException or UnauthorizedAccessException)
        {
            Fail(job, e as ControlException ?? new ControlException(
                DiskErrorClassifier.IsNoSpace(e) ? ControlExit.NoSpace : ControlExit.Failure, "disk", e.Message));
        }
        catch (Exception e)
        {
            // A job processes untrusted input. If it crashed the daemon, it would do so again after every restart.
            LogUnexpected(job.Stored.Model, e);
            Fail(job, new ControlException(
                ControlExit.Failure, "failure",
                $"the download of {job.Stored.Model} failed unexpectedly: {e.Message}; the daemon's log has details"));
        }
    }

    private void Fail(DownloadJob job, ControlException problem)
    {
        LogFailed(job.Stored.Model, problem.Message);
        try
        {
            SaveResult(job, job.Stored with
            {
                EndedMs = _clock.Now.UnixMs,
                Problem = problem.Message,
                Code = problem.Code,
                Exit = (int)problem.Exit,
            });
        }
        finally
        {
            job.Fail(problem);
        }
    }

    /// <summary>Runs a job unless the node is paused. A pause interrupts it like a shutdown, until resumed.</summary>
    private async Task<AddModelResult> RunUnlessPausedAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            if (_gate.Reasons is [var reason, ..])
                job.Progress.SetWaiting($"paused {reason.Description}: {reason.Remedy}");
            await _gate.WaitUntilOpenAsync(cancellation);
            using var unpaused = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _gate.PauseToken);
            try
            {
                return await RunInSlotAsync(job, unpaused.Token);
            }
            catch (OperationCanceledException)
                when (unpaused.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // The next iteration waits for the pause to end.
            }
        }
    }

    private async Task<AddModelResult> RunInSlotAsync(DownloadJob job, CancellationToken cancellation)
    {
        await _run.WaitUntilReadyAsync(job, cancellation);
        // A torrent takes no slot: it uses no hub, and its peers may be offline for days.
        if (job.Stored.IsTorrent) return await _run.RunAsync(job, cancellation);
        await _slots.WaitAsync(cancellation);
        try
        {
            return await _run.RunAsync(job, cancellation);
        }
        finally
        {
            _slots.Release();
        }
    }

    private void SaveResult(DownloadJob job, StoredDownloadJob stored)
    {
        job.Stored = stored;
        _store.Save(stored);
    }

    private void Forget(DownloadJob job)
    {
        lock (_lock)
        {
            _jobs = _jobs.Remove(job.Number);
            _store.Remove(job.Number);
        }
    }

    [LoggerMessage(2301, LogLevel.Information, "Downloaded {Model} from {Hub} and added it")]
    private partial void LogAdded(string model, string hub);

    [LoggerMessage(2302, LogLevel.Warning, "{Model} was not added: {Problem}")]
    private partial void LogFailed(string model, string problem);

    [LoggerMessage(2309, LogLevel.Error, "The download of {Model} failed unexpectedly")]
    private partial void LogUnexpected(string model, Exception problem);
}
