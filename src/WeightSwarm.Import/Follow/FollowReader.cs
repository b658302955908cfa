using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Passes a rule's requests to its hub or site, and records their failures.</summary>
public sealed partial class FollowReader(
    FollowHubReader hub, FollowSiteReader site, FollowPlanner planner, ILogger<FollowReader> log)
{
    /// <summary>Lists the rule's repositories, always anonymously. Returns the error, or null on success.</summary>
    internal async Task<CommandException?> CheckAsync(Follower follower, CancellationToken cancellation)
    {
        using var checking = await follower.Checking.EnterAsync(cancellation);
        var rule = follower.Rule;
        var error = await TryAsync(
            rule.Source,
            () => rule.IsMirror ? site.ListAsync(follower, cancellation) : hub.ListAsync(follower, cancellation));
        if (error?.ExitCode == ExitCode.NotFound && !rule.IsMirror)
            error = new CommandException(
                ErrorCode.NoSuchSource, $"{rule.Hub} does not list {rule.Source}: check the name and the server");
        (follower.Failures, follower.Error) = error is null ? (0, "")
            : (follower.Failures + 1,
                error.Code == ErrorCode.SiteChanged ? error.Message : PlainText.Sanitise(error.Message));
        return error;
    }

    /// <summary>Records the size and verdict of a repository's commit, or the failure to get them.</summary>
    internal Task InspectAsync(
        Follower follower, FollowedRepository repository, FollowContext context, CancellationToken cancellation) =>
        AttemptAsync(follower, repository, async () =>
        {
            var isCurrent = !repository.IsDependency
                || await hub.ConfirmDependencyAsync(follower, repository, cancellation);
            if (isCurrent) await hub.InspectAsync(follower, repository, context, cancellation);
        });

    /// <summary>Reads a repository's dependencies and branches again. A failure does not change its verdict.</summary>
    internal Task SurveyAsync(Follower follower, FollowedRepository repository, CancellationToken cancellation) =>
        TryAsync(repository.Name, () => hub.SurveyAsync(follower, repository, cancellation));

    /// <summary>Passes a repository's download to <paramref name="start"/>. Records any failure.</summary>
    internal Task LookUpAsync(
        Follower follower, FollowedRepository repository, FollowContext context, Func<DownloadPlan, Task> start,
        CancellationToken cancellation) =>
        AttemptAsync(follower, repository, async () =>
        {
            var download = follower.Rule.IsMirror ? await site.PlanAsync(follower, repository, cancellation)
                : await hub.PlanAsync(follower, repository, () => CheckAsync(follower, cancellation), cancellation);
            if (download is not null) await start(download);
            else follower.Update(repository, now => RecordCatalogued(now, context));
        });

    // An attached commit has no download job, whose start would charge the budget.
    private static FollowedRepository RecordCatalogued(FollowedRepository repository, FollowContext context)
    {
        if (repository.Head is { IsSmall: true })
            repository = FollowBudget.Charge(repository, repository.Bytes, context);
        return repository with { Verdict = new(FollowCode.Unchanged) };
    }

    private async Task AttemptAsync(Follower follower, FollowedRepository repository, Func<Task> work)
    {
        if (await TryAsync(repository.Name, work) is { } error)
            follower.Update(repository, now => planner.Fail(now, error));
    }

    private async Task<CommandException?> TryAsync(string subject, Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The input is untrusted. If it crashed the daemon, it would do so again after every restart.
            if (e is not (CommandException or IOException)) LogUnexpected(subject, e);
            return e as CommandException ?? new CommandException(ErrorCode.Failure, e.Message);
        }
    }

    [LoggerMessage(2320, LogLevel.Error, "Following {Subject} failed unexpectedly")]
    private partial void LogUnexpected(string subject, Exception problem);
}
