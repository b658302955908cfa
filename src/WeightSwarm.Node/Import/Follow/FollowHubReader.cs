using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Platform.Threading;

namespace WeightSwarm.Node.Import.Follow;

/// <summary>Makes a rule's requests to its server, within the rate limit, and records the results.</summary>
internal sealed partial class FollowHubReader(
    HuggingFaceClientFactory clients, HuggingFaceAddPlanner adds, CommitInspector inspector, FollowPlanner planner,
    Clock clock, ILogger<FollowHubReader> log)
{
    /// <summary>
    /// Selects the server as <c>add</c> does. <paramref name="server"/> is from a pasted URL, or empty.
    /// </summary>
    /// <exception cref="CommandException">The server is invalid or not allowed.</exception>
    public HuggingFaceConnection GetAccess(HuggingFaceAddRequest request, string server) =>
        clients.Parse(request with { Model = $"{server}any/model" }).Access;

    /// <summary>Lists the rule's repositories, always anonymously. Returns the error, or null on success.</summary>
    public async Task<CommandException?> CheckAsync(Follower follower, CancellationToken cancellation)
    {
        using var checking = await follower.Checking.EnterAsync(cancellation);
        var error = await TryAsync(follower.Rule.Source, () => ListAsync(follower, cancellation));
        if (error?.Exit == CommandExitCode.NotFound)
            error = new CommandException(
                error.Exit, "no-such-source",
                $"{follower.Rule.Hub} does not list {follower.Rule.Source}: check the name and --hub");
        (follower.Failures, follower.Error) =
            error is null ? (0, "") : (follower.Failures + 1, PlainText.Sanitise(error.Message));
        return error;
    }

    /// <summary>Records the size and verdict of a repository's commit, or the failure to get them.</summary>
    public Task InspectAsync(
        Follower follower, FollowedRepository repository, FollowContext context, CancellationToken cancellation) =>
        AttemptAsync(follower, repository, async request =>
        {
            var (target, access) = clients.Parse(request);
            using var client = clients.Create(target, access, CreateWait(follower), request.Options.Trigger);
            var (bytes, verdict) =
                await inspector.InspectAsync(client, target, repository, context.Models[repository.Name], cancellation);
            follower.Update(repository, now => now with { Bytes = bytes, Verdict = verdict });
        });

    /// <summary>
    /// Looks a repository up as <c>add</c> does, which confirms that it is still public, and passes the download of the
    /// inspected commit to <paramref name="start"/>. Records any failure.
    /// </summary>
    public Task LookUpAsync(
        Follower follower, FollowedRepository repository, Func<DownloadPlan, Task> start,
        CancellationToken cancellation) =>
        AttemptAsync(follower, repository, async request =>
        {
            var found = await adds.LookUpAsync(request, isPreview: false, CreateWait(follower), cancellation);
            var (model, listed) = (found.Plan.Model, repository.Listed);
            if ((model.Name, model.Commit, found.Plan.Licence) != (listed.Name, listed.Commit, listed.Licence))
            {
                await CheckAsync(follower, cancellation);
                throw new CommandException(CommandExitCode.Incomplete, "changed", "it has changed since it was listed");
            }
            clients.GetQuota(found.Access).CountFiles(model.Files.Length);
            if (found.Download is { } download) await start(download);
            else follower.Update(repository, now => now with { Verdict = new(FollowCodes.Unchanged) });
        });

    private async Task ListAsync(Follower follower, CancellationToken cancellation)
    {
        var (state, access) = (follower.State, follower.Access with { Token = "" });
        var target = new HuggingFaceModelReference(access.Server, state.Rule.Source, "");
        using var client = clients.Create(target, access, CreateWait(follower), AddTrigger.NewRelease);
        var lister = new RepositoryLister(client, target, state);
        var listing = await lister.ListAsync(cancellation);
        if (listing.Count == 0 && state is { CheckedMs: 0, Rule.Organisation: { } typed }
            && await lister.FindSpellingAsync(typed, cancellation) is { } spelling && spelling != typed)
        {
            follower.Update(
                now => now with { Rule = now.Rule with { Source = spelling + now.Rule.Source[typed.Length..] } });
            listing = await new RepositoryLister(client, target, follower.State).ListAsync(cancellation);
        }
        follower.Update(now => now.WithListing(listing, clock.Now.UnixMs));
    }

    private async Task AttemptAsync(
        Follower follower, FollowedRepository repository, Func<HuggingFaceAddRequest, Task> work)
    {
        var trigger = repository.IsNew ? AddTrigger.NewRelease : AddTrigger.Backfill;
        var request = new HuggingFaceAddRequest(
            repository.Name, new AddOptions { Copies = (int)follower.Rule.Copies, Trigger = trigger })
        {
            Hub = follower.Access.Hub,
            Token = repository.Listed.IsGated ? follower.Access.Token : "",
            Proxy = follower.Access.Proxy,
        };
        if (await TryAsync(repository.Name, () => work(request)) is { } error)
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
            return e as CommandException ?? new CommandException(CommandExitCode.Failure, "failure", e.Message);
        }
    }

    private Func<TimeSpan, CancellationToken, Task> CreateWait(Follower follower) => async (wait, cancellation) =>
    {
        follower.WaitReason = string.Create(
            CultureInfo.InvariantCulture,
            $"waiting until {clock.Time.GetLocalNow() + wait:HH:mm:ss} for the rate limit of {follower.Rule.Hub}");
        using (new DisposeAction(() => follower.WaitReason = "")) await Task.Delay(wait, clock.Time, cancellation);
    };

    [LoggerMessage(2320, LogLevel.Error, "Following {Subject} failed unexpectedly")]
    private partial void LogUnexpected(string subject, Exception problem);
}
