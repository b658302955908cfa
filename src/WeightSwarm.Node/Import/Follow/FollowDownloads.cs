using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Threading;

namespace WeightSwarm.Node.Import.Follow;

/// <summary>Starts the download jobs that the follow rules want, and stops those that they no longer want.</summary>
internal sealed class FollowDownloads(
    FollowStore store, FollowPlanner planner, DownloadJobManager jobs, NetworkMembershipService network,
    DownloadSpace space, WorkPauseGate gate)
{
    // The queue stays in the plans, where it can still be reordered.
    private const int MaxBackfills = 2, MaxNewReleases = 8, MaxListedSuccesses = 20;

    /// <summary>Set when a rule, a worker or a job has changed.</summary>
    public WakeSignal Changed { get; } = new();

    public bool IsPaused => gate.IsPaused;

    public bool HasCapacity(string hub, AddTrigger trigger) =>
        jobs.List().Count(job => job is { IsFinished: false, NeedsToken: false } && job.Stored.Trigger == trigger
            && job.Stored.Source == hub) < (trigger == AddTrigger.Backfill ? MaxBackfills : MaxNewReleases);

    /// <summary>Keeps space free for downloads for as long as a rule is in force.</summary>
    public void UpdateHeadroom() =>
        space.IsFollowing = store.All.Any(follower => follower.Plan is null or { Suspension.Length: 0 });

    public void SignalAfter(Task task) => _ = task.ContinueWith(_ => Changed.Set(), TaskScheduler.Default);

    /// <summary>Starts a download, unless the rule, its budget or the network changed during the lookup.</summary>
    public async Task StartAsync(
        Follower follower, FollowedRepository repository, DownloadPlan plan, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        using var planning = await planner.Lock.EnterAsync(cancellation);
        await planner.PlanAsync([follower], cancellation);
        if (!store.All.Contains(follower) || follower.Plan!.Suspension.Length > 0
            || !follower.Plan[FollowCodes.Ready].Any(one => one.Repository.Listed == repository.Listed)) return;
        // The budget is charged first, so that a crash cannot lose the charge.
        store.Put(follower, state => state.Change(
            one => one.Name == repository.Name ? one with { ChargedBytes = plan.Job.Bytes } : one));
        var job = await jobs.StartAsync(plan, lookup: null, cancellation);
        follower.Update(repository, now => now with { Verdict = new(FollowCodes.Downloading) });
        SignalAfter(job.Done);
    }

    /// <summary>
    /// Saves the progress, and removes the completed rounds of <c>add</c> and the older successful jobs.
    /// </summary>
    public async Task TidyAsync(CancellationToken cancellation)
    {
        using var planning = await planner.Lock.EnterAsync(cancellation);
        var old = jobs.List().Where(job => job is { IsFinished: true, Stored: { IsFollowed: true, Exit: 0 } })
            .SkipLast(MaxListedSuccesses).ToList();
        await planner.PlanAsync(store.All, cancellation);
        store.Flush();
        old.ForEach(jobs.Forget);
        foreach (var follower in store.All.Where(one => one.Rule.IsOnce && !one.Plan![FollowStatus.Queued].Any()))
            store.Remove(follower);
    }

    /// <summary>
    /// Applies the owner's change to the rules, and cancels the downloads that no rule wants any more, because they
    /// would be published. Returns their models' names.
    /// </summary>
    public async Task<IReadOnlyList<string>> ChangeRulesAsync(Action change, CancellationToken cancellation)
    {
        using var planning = await planner.Lock.EnterAsync(cancellation);
        var before = await ListWantedAsync();
        change();
        Changed.Set();
        var dropped = before.Except(await ListWantedAsync()).ToList();
        var unwanted = jobs.List()
            .Where(job => job is { IsFinished: false, Stored.IsFollowed: true } && dropped.Contains(job.Stored.Model))
            .ToList();
        foreach (var job in unwanted) await jobs.CancelAsync(FormattableString.Invariant($"{job.Number}"));
        return [.. unwanted.Select(job => job.Stored.Model)];

        async Task<List<string>> ListWantedAsync()
        {
            await planner.PlanAsync(store.All, CancellationToken.None);
            return [.. store.All.SelectMany(one => one.Plan!.Decisions)
                .Where(one => one.Status != FollowStatus.Skipped).Select(one => one.Repository.Name)];
        }
    }
}
