using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Brings a rule's progress up to date with the catalogue and the download jobs, without I/O.</summary>
internal static class FollowProgress
{
    private const long MaxRetryMs = 86_400_000;

    // About a day of retries, after which the lack of a seeder counts as a failure.
    private const int MaxSeederWaits = 30;

    private static readonly FollowVerdict _cancelled =
        new(FollowCode.Cancelled, "its download was cancelled; `weightswarm follow --now` restarts all such downloads");

    /// <summary>Updates a rule's state, and sets its <see cref="Follower.Plan"/>.</summary>
    public static void Plan(Follower follower, FollowContext context)
    {
        bool SharesLineage(FollowState state) => state.Lineage is not null && state.Lineage == context.Lineage;
        follower.Update(state =>
            state.Network == context.Network || SharesLineage(state)
                ? (state.MoveTo(context.Network) with { Lineage = context.Lineage })
                    .Change(one => Reconcile(FollowBudget.Recharge(one, state.Unrecorded, context), context))
                : state);
        FollowPlan Create(FollowState state) => new(state, context, follower.Access.Token.Length > 0, follower.Site);
        var planned = follower.State;
        var plan = Create(planned);
        void Revise(Func<FollowState, FollowState> change)
        {
            follower.Update(change);
            if (follower.State == planned) return;
            planned = follower.State;
            plan = Create(planned);
        }

        Revise(state => FollowBudget.ChargeShared(state, plan, context));
        Revise(state => FollowDependencies.Update(state, plan, context));
        follower.Update(state => MissedPublications.Record(state, plan, context));
        follower.Plan = plan;
    }

    /// <summary>
    /// Records a failure at a time in Unix milliseconds, given the interval between checks. A fault in the files lasts
    /// until the next commit; others are retried.
    /// </summary>
    public static FollowedRepository Fail(
        FollowedRepository repository, CommandException error, long nowMs, long checkMs)
    {
        // A daily retry could meet another network's night every time, or come after a publication has been taken down.
        var maxMs = repository is { Listed.IsOnSite: false, IsNew: false } ? MaxRetryMs : 12 * checkMs;
        var retryMs = nowMs + Backoff.Compute(checkMs / 5, repository.Failures, maxMs);
        var reason = PlainText.Sanitise(error.Message);
        FollowVerdict? verdict = error.Code switch
        {
            ErrorCode.NetworkChanged => null,
            ErrorCode.Rejected => new(FollowCode.Rejected, reason),
            ErrorCode.NoSeeder or ErrorCode.SeederLeft or ErrorCode.NotOnSite
                when repository.Failures < MaxSeederWaits => new(FollowCode.NoSeeder, reason, retryMs),
            ErrorCode.NoRoom => new(FollowCode.NoRoom, reason, retryMs),
            ErrorCode.IncompleteUpload => new(FollowCode.Incomplete, reason),
            _ when error.ExitCode == ExitCode.Usage || error.Code is ErrorCode.BrokenWeights or ErrorCode.NoSuchFile =>
                new(FollowCode.Unsuitable, reason),
            _ => new(FollowCode.Failed, reason, retryMs),
        };
        return repository with { Failures = repository.Failures + 1, Verdict = verdict };
    }

    private static FollowedRepository Reconcile(FollowedRepository repository, FollowContext context)
    {
        var revisions = context.GetRevisions(repository);
        if (MayHaveOtherLicence(repository, revisions)) repository = repository with { Head = null, Verdict = null };
        // The verdict came from a comparison with the catalogued revisions.
        var isStale = repository.Verdict?.Code switch
        {
            FollowCode.Ready => revisions.Count != repository.Revisions,
            FollowCode.Unchanged => revisions.Count < repository.Revisions,
            _ => false,
        };
        var staysWithdrawn = repository.WasWithdrawn && revisions.Count == 0;
        var all = context.GetJobs(repository).Select(one => one.Stored).ToList();
        var job = all.Find(one => one is { IsFollowed: true, Outcome: JobOutcome.Running })
            ?? all.FindLast(one => one.Revision == repository.JobRevision);
        var updated = repository with
        {
            Revisions = revisions.Count,
            IsNew = repository.IsNew || context.Lost.Contains(repository.Key),
            NewOwner = CheckOwner(repository, revisions, context),
            WasCatalogued = repository.WasCatalogued || revisions.Count > 0,
            WasWithdrawn = context.IsWithdrawn(repository) || staysWithdrawn,
            JobRevision = job is { Outcome: JobOutcome.Running } ? job.Revision : null,
            Verdict = isStale ? null : repository.Verdict,
        };
        // A download that the head or another curator has superseded was not cancelled by the owner.
        if (job is null && repository.JobRevision is not null && !IsCatalogued(repository, revisions))
            return updated with { Verdict = _cancelled };
        var isSite = repository.Listed.IsOnSite;
        var isOfListedCommit = job?.Model == repository.Listed.Name
            && job.Revision.Split('+')[0] == repository.Listed.Commit;
        var isOfHead = isSite || isOfListedCommit;
        if (job is not { IsFinished: true } || !isOfHead) return updated;
        if (job.Outcome == JobOutcome.Failed) return Fail(updated, job.GetError(), context.NowMs, context.CheckMs);
        // The job was started under another name, so the required one has yet to be recorded.
        if (repository is { IsDependency: true, WasCharged: false }) return updated with { Verdict = null };
        // On a site the verdict expires, because the model may have to be repaired.
        return updated with
        {
            Failures = 0,
            Verdict = isSite ? new(FollowCode.Unchanged, untilMs: context.NowMs + context.CheckMs)
                : new(FollowCode.Unchanged, "its files are catalogued"),
        };
    }

    /// <summary>Whether a curator may have decided the licence since the inspection, or this version would.</summary>
    private static bool MayHaveOtherLicence(FollowedRepository repository, IReadOnlyList<ModelView> revisions)
    {
        if (repository is not { Head: { } head, JobRevision: null }) return false;
        if (repository.Verdict?.Code is not (FollowCode.Ready or FollowCode.Licence)) return false;
        if (revisions.Count != repository.Revisions) return true;
        var hasListedLicence = head.Licence is not "" && head.Licence == repository.Listed.Licence;
        return head.InheritsLicence is null && !hasListedLicence;
    }

    private static bool IsCatalogued(FollowedRepository repository, IReadOnlyList<ModelView> revisions)
    {
        if (repository.Listed.IsOnSite) return false;
        var hasJobsCommit = revisions.Select(model => model.Entry).Any(
            entry => entry.Revision == repository.JobRevision && entry.Completeness == ModelFileSetCompleteness.Commit);
        return hasJobsCommit || repository.Verdict?.Code == FollowCode.Unchanged
            || FollowPlan.HasHead(repository, revisions);
    }

    /// <summary>Notices a new owner, and its acceptance. The rule decides only if the catalogue has no id.</summary>
    private static OwnerChange? CheckOwner(
        FollowedRepository repository, IReadOnlyList<ModelView> revisions, FollowContext context)
    {
        var listed = repository.Listed;
        if (RepositoryIdentity.IsOther(revisions, listed.Name, listed.Id) is { } isOther)
            return isOther ? repository.NewOwner ?? new(context.NowMs) : null;
        if (repository.NewOwner is { } change)
            return revisions.SelectMany(model => model.Entry.ListCommits())
                .Any(commit => commit.Aliases.FindRef(GitRef.Main)?.SeenMs > change.SinceMs) ? null : change;
        var isFirstSight = repository is { WasCatalogued: false, WasCharged: false };
        return isFirstSight && RepositoryIdentity.IsYounger(revisions, listed.CreatedMs, context.Timings.ClockSkewMs)
            ? new(context.NowMs) : null;
    }
}
