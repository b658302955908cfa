using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Carries out the follow rules. Each server has independent workers for checks, new publications and the backfill, so
/// that no slow server, failing repository or backfill that waits for the rate limit delays a new publication.
/// </summary>
/// <remarks>
/// <c>follow LAB</c> only saves a rule, through <see cref="FollowService"/>. Each round of this loop then takes every
/// repository of the lab as far as it can go:
/// <list type="number">
/// <item>Plan. <see cref="FollowPlanner"/> compares what each rule knows with the catalogue and the jobs. The result is
/// a <see cref="FollowPlan"/>, which says for each repository whether it is preserved, skipped or next.
/// <see cref="FollowOrder"/> ranks the repositories, and <see cref="FollowShares"/> divides them among curators.</item>
/// <item>Tidy. <see cref="FollowDownloads"/> saves the progress, and stops the jobs that no rule wants.</item>
/// <item>Check. When that is due, <see cref="FollowReader"/> lists the lab's repositories and their heads.</item>
/// <item>Inspect. For a new head, it has <see cref="CommitInspector"/> find the size, licence and missing files.</item>
/// <item>Download. For a head that the plan accepts, <see cref="FollowDownloads"/> charges the budget and starts the
/// same job as <c>add</c> would.</item>
/// <item>Survey. <see cref="FollowReader"/> reads the dependencies and branches of known repositories again.</item>
/// </list>
/// Steps 3 to 6 run in workers. Each records its result in the rule's <see cref="FollowState"/> and wakes the loop,
/// whose next plan leads to the next step.
/// </remarks>
internal sealed class FollowLoop(
    FollowStore store, FollowPlanner planner, FollowReader reader, FollowDownloads downloads, SwarmHandle swarm,
    NodeStore node, Clock clock) : PeriodicLoop(clock)
{
    private const int MaxPublicationWorkers = 4, MinIntervalMs = 1_000;

    private readonly Dictionary<(string Hub, string Job, string Subject), Task> _workers = [];
    private long _flushDueMs;

    // On the monotonic clock; 0 once the wait is over. A rule that is made later is the owner's current wish.
    private long? _catchUpUntilMs = store.All.Count > 0 ? null : 0;

    /// <summary>Why the progress could not be saved; empty if it could.</summary>
    public string SaveError { get; private set; } = "";

    protected override long IntervalMs =>
        _catchUpUntilMs > 0 ? MinIntervalMs : Math.Max(MinIntervalMs, swarm.PollTimings.FollowMs / 10);

    protected override Task WaitAsync(CancellationToken stopping) => store.All.Count == 0
        ? downloads.Changed.WaitAsync(stopping) : downloads.Changed.WaitAsync(base.WaitAsync(stopping));

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        // Before planning, so that the plans include the results of every worker that may be started again.
        await RemoveFinishedWorkersAsync();
        var followers = store.All;
        var isCatchingUp = await IsCatchingUpAsync(stopping);
        if (followers.Count == 0 && !await downloads.HasJobsAsync(stopping)) return;

        // 1. Plan.
        var context = await planner.RefreshAsync(followers, stopping);

        // 2. Tidy.
        await TidyAsync(context, stopping);
        if (downloads.IsPaused || isCatchingUp) return;

        foreach (var rules in followers.Where(one => !one.Plan!.IsSuspended).GroupBy(one => one.Rule.Hub))
        {
            // 3. Check.
            StartDueChecks(rules, stopping);

            // 4 and 5. Inspect and download.
            StartNext(rules, AddTrigger.NewPublication, context, stopping);
            StartNext(rules, AddTrigger.Backfill, context, stopping);

            // 6. Survey.
            StartSurvey(rules, stopping);
        }
    }

    protected override async Task FinishAsync()
    {
        await Task.WhenAll(_workers.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SaveAsync(() => Task.Run(() => store.Flush(includeCheckTimes: true)));
    }

    private async Task RemoveFinishedWorkersAsync()
    {
        foreach (var (key, worker) in _workers.Where(one => one.Value.IsCompleted).ToList())
        {
            _workers.Remove(key);
            await worker;
        }
    }

    private async Task TidyAsync(FollowContext context, CancellationToken stopping)
    {
        if (Clock.Now.MonotonicMs >= _flushDueMs && node.Writability.Check() is null)
        {
            _flushDueMs = Clock.Now.MonotonicMs + IntervalMs / 2;
            await SaveAsync(() => downloads.TidyAsync(reported: null, stopping));
            var retryMs = swarm.Timings.ReleaseBackoffMs;
            foreach (var job in downloads.ListSuperseded(context))
                StartWorker(
                    ("", "stop", $"{job.Number}"),
                    () => SaveAsync(() => downloads.DiscardSupersededAsync(job, retryMs, stopping)));
        }
        foreach (var job in downloads.ListUnwanted(context).Where(job => !job.IsFinished))
            StartWorker(("", "stop", $"{job.Number}"), () => downloads.StopAsync(job, deleteFiles: false));
        foreach (var job in downloads.ListDuplicates(context))
            StartWorker(
                ("", "stop", $"{job.Number}"), () => SaveAsync(() => downloads.StopAsync(job, deleteFiles: true)));
    }

    private void StartDueChecks(IGrouping<string, Follower> rules, CancellationToken stopping)
    {
        var due = rules.Where(one => !one.Rule.IsOnce && one.NextCheckMs <= Clock.Now.MonotonicMs).ToList();
        if (due.Count > 0) StartWorker((rules.Key, "check", ""), () => CheckAsync(due, stopping));
    }

    private void StartSurvey(IGrouping<string, Follower> rules, CancellationToken stopping)
    {
        foreach (var follower in rules.Where(one => one.Failures == 0))
            if (follower.Plan!.ListSurveys().FirstOrDefault() is { } repository)
                StartWorker((rules.Key, "survey", ""), () => reader.SurveyAsync(follower, repository, stopping));
    }

    /// <summary>
    /// Whether the stored rules wait for the withdrawals that this node may have missed: any start can be from an old
    /// image. They wait for one check interval at most, because the other nodes may be gone.
    /// </summary>
    private async Task<bool> IsCatchingUpAsync(CancellationToken stopping)
    {
        if (_catchUpUntilMs == 0) return false;
        _catchUpUntilMs ??= Clock.Now.MonotonicMs + swarm.Timings.FollowMs;
        // The records of other nodes may have expired in an old image, but their addresses have not.
        bool KnowsAddresses() => swarm.Current is { } current && node.KnowsOtherNodes(current.Self);
        var expectsPeers = node.Values.CaughtUpAfterRestore.Get() == 0 || KnowsAddresses();
        // The core's time does not advance while it is idle.
        swarm.Post(new CoreInput.Tick());
        var mayBeBehind = await swarm.QueryAsync(core =>
        {
            if (core is not { IsSynchronised: false }) return false;
            return expectsPeers || core.View?.Nodes.Count > 1;
        }, stopping);
        if (!mayBeBehind || Clock.Now.MonotonicMs >= _catchUpUntilMs) _catchUpUntilMs = 0;
        return _catchUpUntilMs > 0;
    }

    /// <summary>Prefers a download to an inspection, and compares the rules' downloads by their rank.</summary>
    private void StartNext(
        IGrouping<string, Follower> rules, AddTrigger trigger, FollowContext context, CancellationToken stopping)
    {
        var (isNew, job) = (trigger == AddTrigger.NewPublication, $"{trigger}");
        // Each download from a site has its own torrent engine, so they start one by one.
        var max = isNew && !rules.First().Rule.IsMirror ? MaxPublicationWorkers : 1;
        var busy = _workers.Keys.Where(key => (key.Hub, key.Job) == (rules.Key, job))
            .Select(key => key.Subject).ToList();
        var mayDownload = downloads.HasCapacity(rules.First().Rule, trigger);
        // While a server is down, each attempt would only postpone another repository.
        var candidates = rules.Where(follower => follower.Failures == 0 || follower.Rule.IsOnce)
            .SelectMany(
                follower => follower.Plan!.ListNext(isNew, mayDownload)
                    .Where(next => !busy.Contains(next.Repository.Key)).Take(max),
                (follower, next) => (Follower: follower, next.Repository, next.Code))
            .OrderBy(one => one.Code != FollowCode.Ready).ThenBy(one => FollowOrder.GetRank(one.Repository, context));
        foreach (var (follower, repository, code) in candidates.Take(max - busy.Count))
            StartWorker((rules.Key, job, repository.Key), () => code == FollowCode.Unchecked
                ? reader.InspectAsync(follower, repository, context, stopping)
                : reader.LookUpAsync(
                    follower, repository, context, plan => downloads.StartAsync(follower, repository, plan, stopping),
                    stopping));
    }

    private void StartWorker((string Hub, string Job, string Subject) key, Func<Task> work)
    {
        if (!_workers.ContainsKey(key)) downloads.SignalAfter(_workers[key] = Task.Run(work));
    }

    private async Task CheckAsync(List<Follower> due, CancellationToken stopping)
    {
        var startedMs = Clock.Now.MonotonicMs;
        due.ForEach(follower => follower.DueSinceMs = startedMs);
        foreach (var follower in due.Where(follower => store.All.Contains(follower)))
        {
            await reader.CheckAsync(follower, stopping);
            follower.ScheduleCheck(startedMs, swarm.Timings.FollowMs);
        }
    }

    private async Task SaveAsync(Func<Task> save)
    {
        try
        {
            await save();
            SaveError = "";
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            SaveError = e.Message;
        }
    }
}
