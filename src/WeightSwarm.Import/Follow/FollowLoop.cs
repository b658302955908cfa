using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Carries out the follow rules. Each server has three independent workers, for checks, new releases and the backfill,
/// so that neither a slow server nor a backfill that waits for the rate limit delays a new release.
/// </summary>
internal sealed class FollowLoop(
    FollowStore store, FollowPlanner planner, FollowReader reader, FollowDownloads downloads, SwarmHandle swarm,
    Clock clock) : PeriodicLoop(clock)
{
    private readonly Dictionary<(string Hub, string Job), Task> _workers = [];
    private long _flushDueMs;

    /// <summary>Why the progress could not be saved; empty if it could.</summary>
    public string SaveError { get; private set; } = "";

    protected override long IntervalMs => Math.Max(1_000, swarm.PollTimings.FollowMs / 10);

    protected override Task WaitAsync(CancellationToken stopping) => store.All.Count == 0
        ? downloads.Changed.WaitAsync(stopping) : downloads.Changed.WaitAsync(base.WaitAsync(stopping));

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        // Before planning, so that the plans include the results of every worker that may be started again.
        foreach (var (key, worker) in _workers.Where(one => one.Value.IsCompleted).ToList())
        {
            _workers.Remove(key);
            await worker;
        }
        var followers = store.All;
        downloads.UpdateHeadroom();
        if (followers.Count == 0 && !await downloads.HasJobsAsync(stopping)) return;
        var context = await planner.RefreshAsync(followers, stopping);
        if (Clock.Now.MonotonicMs >= _flushDueMs)
        {
            _flushDueMs = Clock.Now.MonotonicMs + IntervalMs / 2;
            await SaveAsync(() => downloads.TidyAsync(reported: null, stopping));
            foreach (var job in downloads.ListSuperseded(context))
                StartWorker(
                    "", $"stop {job.Number}", () => SaveAsync(() => downloads.StopAsync(job, deleteFiles: true)));
        }
        foreach (var job in downloads.ListUnwanted(context).Where(job => !job.IsFinished))
            StartWorker("", $"stop {job.Number}", () => downloads.StopAsync(job, deleteFiles: false));
        if (downloads.IsPaused) return;

        foreach (var rules in followers.Where(one => one.Plan!.Suspension.Length == 0).GroupBy(one => one.Rule.Hub))
        {
            var due = rules.Where(one => !one.Rule.IsOnce && one.NextCheckMs <= Clock.Now.MonotonicMs).ToList();
            if (due.Count > 0) StartWorker(rules.Key, "check", () => CheckAsync(due, stopping));
            foreach (var trigger in new[] { AddTrigger.NewRelease, AddTrigger.Backfill })
                if (SelectNext(rules, trigger) is ({ } follower, { } next))
                    StartWorker(rules.Key, $"{trigger}", () => next.Code == FollowCode.Unchecked
                        ? reader.InspectAsync(follower, next.Repository, context, stopping)
                        : reader.LookUpAsync(
                            follower, next.Repository,
                            plan => downloads.StartAsync(follower, next.Repository, plan, stopping), stopping));
        }
    }

    protected override async Task FinishAsync()
    {
        await Task.WhenAll(_workers.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SaveAsync(() => Task.Run(() => store.Flush(includeCheckTimes: true)));
    }

    /// <summary>Prefers a download to an inspection, and compares the rules' downloads by likes per byte.</summary>
    private (Follower? Follower, FollowDecision? Next) SelectNext(IGrouping<string, Follower> rules, AddTrigger trigger)
    {
        var mayDownload = downloads.HasCapacity(rules.First().Rule, trigger);
        // While a server is down, each attempt would only postpone another repository.
        return rules.Where(follower => follower.Failures == 0 || follower.Rule.IsOnce)
            .Select(one => (one, Next: one.Plan!.FindNext(trigger == AddTrigger.NewRelease, mayDownload)))
            .Where(one => one.Next is not null).OrderBy(one => one.Next!.Code != FollowCode.Ready)
            .ThenBy(one => one.Next!.Repository.GetRank(Clock.Now.UnixMs)).FirstOrDefault();
    }

    private void StartWorker(string server, string job, Func<Task> work)
    {
        if (!_workers.ContainsKey((server, job))) downloads.SignalAfter(_workers[(server, job)] = Task.Run(work));
    }

    private async Task CheckAsync(List<Follower> due, CancellationToken stopping)
    {
        var (startedMs, intervalMs) = (Clock.Now.MonotonicMs, swarm.Timings.FollowMs);
        foreach (var follower in due.Where(follower => store.All.Contains(follower)))
            follower.NextCheckMs = startedMs + (await reader.CheckAsync(follower, stopping) is null
                ? intervalMs : Backoff.Compute(intervalMs / 10, follower.Failures, intervalMs));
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
