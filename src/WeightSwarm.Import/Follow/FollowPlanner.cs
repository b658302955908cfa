using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>Brings each rule's progress up to date with the catalogue and the download jobs, and plans it.</summary>
public sealed class FollowPlanner(
    SwarmHandle swarm, NetworkMembershipService network, DownloadJobManager jobs, DownloadSpace space,
    LostModelTracker lost, Clock clock)
{
    private const long MaxRetryMs = 86_400_000;

    // About a day of retries, after which the lack of a seeder counts as a failure.
    private const int MaxSeederWaits = 30;

    private static readonly FollowVerdict _cancelled =
        new(FollowCode.Cancelled, "its download was cancelled; `weightswarm follow --now` restarts all such downloads");

    /// <summary>Held while planning and acting on the plan, so that a budget cannot be spent twice.</summary>
    internal AsyncLock Lock { get; } = new();

    /// <summary>Takes <see cref="Lock"/> and sets each rule's <see cref="Follower.Plan"/>.</summary>
    internal async Task<FollowContext> RefreshAsync(IEnumerable<Follower> followers, CancellationToken cancellation)
    {
        using (await Lock.EnterAsync(cancellation)) return await PlanAsync(followers, cancellation);
    }

    /// <summary>Like <see cref="RefreshAsync"/>, for a caller that holds <see cref="Lock"/>.</summary>
    internal async Task<FollowContext> PlanAsync(IEnumerable<Follower> followers, CancellationToken cancellation)
    {
        var context = await ReadContextAsync(cancellation);
        foreach (var follower in followers)
        {
            follower.Update(state =>
                state.Network == context.Network || state.Lineage is not null && state.Lineage == context.Lineage
                    ? (state with { Network = context.Network, Lineage = context.Lineage })
                        .Change(repository => Reconcile(Recharge(repository, state.Unrecorded, context), context))
                    : state);
            follower.Plan = new FollowPlan(follower.State, context, follower.Access.Token.Length > 0, follower.Site);
        }
        return context;
    }

    /// <summary>Whether an error is about the commit's files, so that only another commit can fix it.</summary>
    internal static bool IsFaultOfCommit(CommandExitCode exit, ErrorCode? code) =>
        exit == CommandExitCode.Usage || code is ErrorCode.IncompleteUpload or ErrorCode.BrokenWeights;

    /// <summary>Records a failure. A fault in the files lasts until the next commit; others are retried.</summary>
    internal FollowedRepository Fail(FollowedRepository repository, CommandException error)
    {
        // A daily retry could meet the other network's night every time, so a site is retried hourly.
        var maxMs = repository.Listed.Site is null ? MaxRetryMs : 12 * swarm.Timings.FollowMs;
        var retryMs = clock.Now.UnixMs + Backoff.Compute(swarm.Timings.FollowMs / 5, repository.Failures, maxMs);
        var reason = PlainText.Sanitise(error.Message);
        return repository with
        {
            Failures = repository.Failures + 1,
            Verdict = error.Code == ErrorCode.NetworkChanged ? null
                : error.Code == ErrorCode.Rejected ? new(FollowCode.Rejected, reason)
                : error.Code is ErrorCode.NoSeeder or ErrorCode.SeederLeft or ErrorCode.NotOnSite
                    && repository.Failures < MaxSeederWaits ? new(FollowCode.NoSeeder, reason, retryMs)
                : error.Code == ErrorCode.IncompleteUpload ? new(FollowCode.Incomplete, reason)
                : IsFaultOfCommit(error.Exit, error.Code) ? new(FollowCode.Unsuitable, reason)
                : new(FollowCode.Failed, reason, retryMs),
        };
    }

    private static FollowedRepository Recharge(
        FollowedRepository repository, UnrecordedPeriod? period, FollowContext context)
    {
        if (period is null || repository.ChargedBytes > 0) return repository;
        var added = context.Models[repository.Key]
            .Where(model => model.AddedMs >= period.FromMs && model.AddedMs <= period.UntilMs);
        return repository with { ChargedBytes = added.Sum(model => model.Entry.Bytes) };
    }

    private FollowedRepository Reconcile(FollowedRepository repository, FollowContext context)
    {
        var revisions = context.Models[repository.Key].Count();
        // The verdict came from a comparison with the catalogued revisions.
        var isStale = repository.Verdict?.Code == FollowCode.Ready && revisions != repository.Revisions
            || repository.Verdict?.Code == FollowCode.Unchanged && revisions < repository.Revisions;
        var all = context.Jobs[repository.Key].Select(one => one.Stored);
        var job = all.FirstOrDefault(one => one is { IsFollowed: true, EndedMs: 0 })
            ?? all.LastOrDefault(one => one.Revision == repository.JobRevision);
        var updated = repository with
        {
            Revisions = revisions,
            IsNew = repository.IsNew || context.Lost.Contains(repository.Key),
            WasCatalogued = repository.WasCatalogued || revisions > 0,
            WasWithdrawn = context.IsWithdrawn(repository.Listed) || repository.WasWithdrawn && revisions == 0,
            JobRevision = job is { EndedMs: 0 } ? job.Revision : null,
            Verdict = isStale ? null : repository.Verdict,
        };
        if (job is null && repository.JobRevision is not null) return updated with { Verdict = _cancelled };
        var isSite = repository.Listed.Site is not null;
        if (job is not { EndedMs: > 0 } || !isSite && job.Revision.Split('+')[0] != repository.Listed.Commit)
            return updated;
        // The verdict expires, because the model may have to be repaired.
        if (isSite && job.Exit == 0)
            return updated with
            {
                Failures = 0,
                Verdict = new(FollowCode.Unchanged, untilMs: context.NowMs + swarm.Timings.FollowMs),
            };
        return job.Exit == 0 ? updated with { Verdict = new(FollowCode.Unchanged, "its files are catalogued") }
            : Fail(updated, job.GetError());
    }

    private async Task<FollowContext> ReadContextAsync(CancellationToken cancellation)
    {
        await jobs.Started.WaitAsync(cancellation);
        // Jobs are copied first, so that a model that is published meanwhile is counted in at least one place.
        List<FollowJob> all =
        [
            .. jobs.List().Where(job => !job.IsPreview)
                .Select(job => new FollowJob(job.Stored, job.Progress.Current.WaitReason)),
        ];
        var nowMs = clock.Now.UnixMs;
        if (await swarm.GetSnapshotAsync(cancellation) is not { View: { } view, Charter: { } charter } snapshot)
            return new FollowContext(nowMs, [], [], all);
        var curator = network.IsFounder ? null : charter.FindCurator(snapshot.Self);
        return new FollowContext(nowMs, view.Models, await swarm.ListWithdrawnAsync(cancellation), all)
        {
            Network = $"{snapshot.Network}",
            Scope = network.IsFounder ? "" : curator?.IsExpiredAt(nowMs) == false ? curator.Scope : null,
            CuratorBytes = curator is not { BudgetBytes: > 0 } ? long.MaxValue
                : curator.BudgetBytes - (snapshot.Curation.Accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0)
                    - all.Where(job => !job.IsFinished).Sum(job => job.Stored.Bytes),
            LargestDownloadBytes = space.GetLargestDownloadBytes(),
            Declines = snapshot.Declines,
            HasSources = model => ModelSourceFinder.GetSlicesWithoutSource(snapshot, model).IsEmpty,
            Lost = lost.Update(snapshot, view),
        };
    }
}
