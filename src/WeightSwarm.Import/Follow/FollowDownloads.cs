using System.Runtime.CompilerServices;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>Starts the download jobs that the follow rules want, and stops those that they no longer want.</summary>
public sealed class FollowDownloads(
    FollowStore store, FollowPlanner planner, DownloadJobManager jobs, NetworkMembershipService network,
    DownloadCleaner cleaner, WorkPauseGate gate, Clock clock)
{
    // The queue stays in the plans, where it can still be reordered. Two backfills transfer while two get ready.
    internal const int MaxBackfills = 4;

    private const int MaxNewPublications = 8, MaxListedSuccesses = 20;

    // For a superseded job, the monotonic time before which it is not checked again whether its files may go.
    private readonly ConditionalWeakTable<DownloadJob, StrongBox<long>> _discardAtMs = [];

    /// <summary>Set when a rule, a worker or a job has changed.</summary>
    internal WakeSignal Changed { get; } = new();

    /// <summary>Whether the node is paused, so that no download starts.</summary>
    public bool IsPaused => gate.Fetches.IsPaused;

    /// <summary>Whether a rule's job is running, as it may be after a crash during <c>unfollow</c>.</summary>
    internal async Task<bool> HasJobsAsync(CancellationToken cancellation)
    {
        await jobs.Started.WaitAsync(cancellation);
        return jobs.List().Any(job => job is { IsFinished: false, Stored.IsFollowed: true });
    }

    internal bool HasCapacity(FollowRule rule, AddTrigger trigger)
    {
        var running = jobs.List().Where(job => !job.IsFinished && job.Stored.Trigger == trigger
            && (rule.IsMirror ? job.Stored is TorrentJob : job.Stored.Url == rule.Hub)).ToList();
        // Each download from a site has its own torrent engine.
        var max = rule.IsMirror ? FileDescriptorBudget.DownloadEngines
            : trigger == AddTrigger.Backfill ? MaxBackfills : MaxNewPublications;
        // A smaller model may still fit beside those that wait for the owner, but each of those is a reported problem.
        return running.Count(job => !job.Progress.NeedsOwner) < max && running.Count < 2 * max;
    }

    internal void SignalAfter(Task task) => _ = task.ContinueWith(_ => Changed.Set(), TaskScheduler.Default);

    /// <summary>Starts a download, unless the rule, its budget or the network changed during the lookup.</summary>
    internal async Task StartAsync(
        Follower follower, FollowedRepository repository, DownloadPlan plan, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        using var planning = await planner.Lock.EnterAsync(cancellation);
        var context = await planner.PlanAsync([follower], cancellation);
        if (!store.All.Contains(follower) || follower.Plan!.IsSuspended
            || !follower.Plan[FollowCode.Ready].Any(one => one.Repository.Listed == repository.Listed)) return;
        // The budget is charged first, so that a crash cannot lose the charge.
        FollowState Charge(FollowState state) => state.Change(
            one => one.Key == repository.Key ? FollowBudget.Charge(one, plan.Job.Bytes, context) : one);
        if (!context.Lost.Contains(repository.Key) && follower.State is var before && Charge(before) != before)
            store.Put(follower, Charge);
        var job = await jobs.StartAsync(plan, lookup: null, cancellation);
        follower.Update(state => state.Change(
            one => one.Key == repository.Key ? one with { JobRevision = plan.Job.Revision } : one));
        SignalAfter(job.Done);
    }

    /// <summary>
    /// Saves the progress, and removes the completed rounds of <c>add</c> and the older successful jobs. A round keeps
    /// retrying its failures, unless they have been reported to its command.
    /// </summary>
    public async Task TidyAsync(Follower? reported, CancellationToken cancellation)
    {
        using var planning = await planner.Lock.EnterAsync(cancellation);
        var old = jobs.List().Where(job => job.Stored is { IsFollowed: true, Outcome: JobOutcome.Succeeded })
            .SkipLast(MaxListedSuccesses)
            .Concat(jobs.List().Where(job => job.Stored.Code == ErrorCode.NoSeeder)).ToList();
        await planner.PlanAsync(store.All, cancellation);
        store.Flush();
        old.ForEach(jobs.Forget);
        foreach (var round in store.All.Where(one => one.Rule.IsOnce && !one.Plan![FollowStatus.Queued].Any()))
            if (round == reported || !round.Plan![FollowCode.Failed].Any())
                store.Remove(round);
    }

    /// <summary>Lists the running or stalled jobs that no rule wants any more, going by the latest plans.</summary>
    internal List<DownloadJob> ListUnwanted(FollowContext context) =>
    [
        .. jobs.List().Where(job => job.Stored is { IsFollowed: true, Code: ErrorCode.SeederLeft }
                or { IsFollowed: true, Outcome: JobOutcome.Running }
            && !context.IsPreserved(job.Stored)
            && !store.All.Any(follower => follower.Plan?.Wants(job.Stored.FollowKey) ?? true)),
    ];

    /// <summary>
    /// Lists the rules' downloads that another curator has catalogued meanwhile. One whose files have all arrived
    /// continues, and becomes a copy.
    /// </summary>
    internal List<DownloadJob> ListDuplicates(FollowContext context) =>
    [
        .. jobs.List().Where(job => job is { IsFinished: false, Progress.Current.Phase: <= AddPhase.Downloading }
            && job.Stored is HubDownloadJob { IsFollowed: true } commit && context.IsAddedByOther(commit)),
    ];

    /// <summary>Lists the downloads that a catalogued model or the download of a later commit has replaced.</summary>
    internal List<DownloadJob> ListSuperseded(FollowContext context) =>
        [.. jobs.List().Where(job => IsDiscardDue(job) && IsSuperseded(job.Stored, context))];

    private bool IsDiscardDue(DownloadJob job) =>
        !_discardAtMs.TryGetValue(job, out var dueMs) || dueMs.Value <= clock.Now.MonotonicMs;

    private bool IsSuperseded(StoredDownloadJob job, FollowContext context)
    {
        if (job is not HubDownloadJob commit) return job.Code == ErrorCode.SeederLeft && context.IsPreserved(job);
        if (!commit.FollowsHead || commit.Outcome == JobOutcome.Succeeded) return false;
        if (store.All.Any(follower => follower.Plan?.Requires(commit) == true)) return false;
        return store.All.Any(follower => follower.Plan?.Supersedes(commit) == true)
            || IsOutdatedFailure(commit, context);
    }

    private static bool IsOutdatedFailure(HubDownloadJob job, FollowContext context) =>
        job.Outcome == JobOutcome.Failed && context.Models[job.Model].Any(
            model => model.AddedMs > job.StartedMs && model.Entry.Completeness == ModelFileSetCompleteness.Commit);

    /// <summary>
    /// Ends a superseded download. Its complete weights may exist nowhere else, so it stays as a failed job for as long
    /// as it has any that no stored model has. That is checked again after <paramref name="retryMs"/>.
    /// </summary>
    internal async Task DiscardSupersededAsync(DownloadJob job, long retryMs, CancellationToken cancellation)
    {
        _discardAtMs.AddOrUpdate(job, new(clock.Now.MonotonicMs + retryMs));
        await job.StopAsync(new CommandException(
            ErrorCode.Unwanted,
            "a later commit has replaced it; the weights that arrived are kept, because they may exist nowhere else"));
        // A torrent is superseded only by the catalogue entry for the same files.
        var isEmptied = !job.Stored.FollowsHead || await cleaner.TryDropWeightsAsync(job.Stored, cancellation);
        // The owner may have cancelled or restarted it meanwhile.
        if (isEmptied && jobs.List().Contains(job)) await StopAsync(job, deleteFiles: true);
    }

    /// <summary>Keeps a job from publishing its model.</summary>
    internal Task StopAsync(DownloadJob job, bool deleteFiles) => deleteFiles
        ? jobs.CancelAsync(FormattableString.Invariant($"{job.Number}"))
        : job.StopAsync(new CommandException(
            ErrorCode.Unwanted, "no rule accepts it any more; see `weightswarm follow`"));

    /// <summary>
    /// Applies the owner's change to the rules, and cancels the downloads that no rule wants any more, because they
    /// would be published. Returns their models' names.
    /// </summary>
    internal async Task<IReadOnlyList<string>> ChangeRulesAsync(Action change, CancellationToken cancellation)
    {
        // The part of a vanished model that has arrived may exist nowhere else.
        var gone = store.All.SelectMany(one => one.State.Repositories.Values).Where(one => one.IsGone)
            .Select(one => one.Key).ToHashSet();
        using var planning = await planner.Lock.EnterAsync(cancellation);
        change();
        Changed.Set();
        var unwanted = ListUnwanted(await planner.PlanAsync(store.All, CancellationToken.None));
        await Task.WhenAll(unwanted.Select(job => StopAsync(job, deleteFiles: !gone.Contains(job.Stored.FollowKey))));
        return [.. unwanted.Select(job => job.Stored.Model)];
    }
}
