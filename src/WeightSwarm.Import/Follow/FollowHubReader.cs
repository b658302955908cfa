using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>Makes a rule's requests to its hub, within the rate limit, and records the results.</summary>
public sealed class FollowHubReader(
    HuggingFaceClientFactory clients, HuggingFaceAddPlanner adds, CommitInspector inspector, Clock clock)
{
    /// <summary>
    /// Selects the server as <c>add</c> does. <paramref name="server"/> is from a pasted URL, or empty.
    /// </summary>
    /// <exception cref="CommandException">The server is invalid or not allowed.</exception>
    internal HuggingFaceConnection GetAccess(HuggingFaceAddRequest request, string server) =>
        clients.Parse(request with { Model = $"{server}any/model" }).Access;

    /// <summary>Records the size and verdict of a repository's commit.</summary>
    internal async Task InspectAsync(
        Follower follower, FollowedRepository repository, FollowContext context, CancellationToken cancellation)
    {
        var request = CreateRequest(follower, repository);
        var (target, access) = clients.Parse(request);
        using var client = clients.Create(target, access, CreateWait(follower), request.Options.Trigger);
        var (bytes, verdict) =
            await inspector.InspectAsync(client, target, repository, context.Models[repository.Name], cancellation);
        follower.Update(repository, now => now with { Bytes = bytes, Verdict = verdict });
    }

    /// <summary>
    /// Looks a repository up as <c>add</c> does, which confirms that it is still public. Returns the download of the
    /// inspected commit, or null if its files are catalogued.
    /// </summary>
    internal async Task<DownloadPlan?> PlanAsync(
        Follower follower, FollowedRepository repository, Func<Task> listAgain, CancellationToken cancellation)
    {
        var found = await adds.LookUpAsync(
            CreateRequest(follower, repository), isPreview: false, CreateWait(follower), cancellation);
        var (model, listed) = (found.Plan.Model, repository.Listed);
        if ((model.Name, model.Commit, found.Plan.Licence) != (listed.Name, listed.Commit, listed.Licence))
        {
            await listAgain();
            throw new CommandException(
                CommandExitCode.Incomplete, ErrorCode.Changed, "it has changed since it was listed");
        }
        clients.GetQuota(found.Access).CountFiles(model.Files.Length);
        return found.Download;
    }

    internal async Task ListAsync(Follower follower, CancellationToken cancellation)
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

    private static HuggingFaceAddRequest CreateRequest(Follower follower, FollowedRepository repository) =>
        new(repository.Name, follower.GetOptions(repository))
        {
            Hub = follower.Access.Hub,
            Token = repository.Listed.IsGated ? follower.Access.Token : "",
            Proxy = follower.Access.Proxy,
        };

    private Func<TimeSpan, CancellationToken, Task> CreateWait(Follower follower) => async (wait, cancellation) =>
    {
        follower.WaitReason = string.Create(
            CultureInfo.InvariantCulture,
            $"waiting until {clock.Time.GetLocalNow() + wait:HH:mm:ss} for the rate limit of {follower.Rule.Hub}");
        using (new DisposeAction(() => follower.WaitReason = "")) await Task.Delay(wait, clock.Time, cancellation);
    };
}
