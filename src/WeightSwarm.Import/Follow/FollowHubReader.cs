using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Follow;

/// <summary>Makes a rule's requests to its hub, within the rate limit, and records the results.</summary>
public sealed class FollowHubReader(
    HubClientFactory clients, HubAddPlanner adds, ModelContentProvider contents,
    GitCommitCatalogueMatcher matcher, WeightBranchFinder branches, SwarmHandle swarm, Clock clock)
{
    // Six hours between requests for a dependency that the hub does not have.
    private const int UnavailableChecks = 72;

    /// <summary>
    /// Selects the server as <c>add</c> does. <paramref name="server"/> is from a pasted URL, or empty.
    /// </summary>
    /// <exception cref="CommandException">The server is invalid or not allowed.</exception>
    internal HubConnection GetAccess(HubAddRequest request, string server) =>
        clients.Parse(request with { Model = $"{server}any/model" }).Access;

    /// <summary>Records the size and verdict of a repository's commit.</summary>
    internal async Task InspectAsync(
        Follower follower, FollowedRepository repository, FollowContext context, CancellationToken cancellation)
    {
        var request = CreateRequest(follower, repository);
        var (target, access) = clients.Parse(request);
        using var client = clients.Create(target, access, CreateWait(follower), request.Options.Trigger);
        var commit = new HubCommitReader(client, target, repository.Listed, contents);
        var record = await CommitInspector.InspectAsync(commit, repository, context, cancellation);
        var inspected = record(repository);
        // With weights, the lookup before the download lists the branches anyway.
        var note = inspected.Verdict != CommitInspector.NoWeights ? null : await branches.DescribeAsync(
            await commit.ReadBranchesAsync(cancellation), access, request.Options.Trigger, cancellation);
        var requires = inspected.Head is null ? null : await commit.ListRequiredAsync(clock, cancellation);
        follower.Update(
            repository, now => record(now) with { Requires = requires, BranchNote = note, SurveyedMs = context.NowMs });
    }

    /// <summary>Records a commit's dependencies, and the branches with other weights.</summary>
    internal async Task SurveyAsync(Follower follower, FollowedRepository repository, CancellationToken cancellation)
    {
        follower.Update(repository, now => now with { SurveyedMs = clock.Now.UnixMs });
        var (target, access) = clients.Parse(CreateRequest(follower, repository));
        using var client = clients.Create(target, access, CreateWait(follower), AddTrigger.Backfill);
        var commit = new HubCommitReader(client, target, repository.Listed, contents);
        var requires = await commit.ListRequiredAsync(clock, cancellation);
        var model = await commit.ReadBranchesAsync(cancellation);
        // A list without even main means that the request failed.
        var note = model.Branches.IsEmpty ? repository.BranchNote
            : await branches.DescribeAsync(model, access, AddTrigger.Backfill, cancellation);
        follower.Update(repository, now => now with { Requires = requires, BranchNote = note });
    }

    /// <summary>
    /// Looks up a dependency that no listing covers, always anonymously. Returns whether it still has the recorded
    /// commit. Otherwise records what was found, which the rule must accept before it is inspected.
    /// </summary>
    internal async Task<bool> ConfirmDependencyAsync(
        Follower follower, FollowedRepository repository, CancellationToken cancellation)
    {
        // It has only just been looked up.
        if (repository is { Listed.IsServed: true, Verdict: null }) return true;
        var request = CreateRequest(follower, repository) with { Token = "" };
        var (target, access) = clients.Parse(request);
        using var client = clients.Create(target, access, CreateWait(follower), request.Options.Trigger);
        var found = await new RepositoryLister(client, target, follower.State)
            .DescribeAsync(target.Model, target.Revision, cancellation);
        var known = repository.Listed;
        var listed = found is null ? known with { Commit = "" } : found with { Reference = known.Reference };
        if (listed.IsServed && listed == known) return true;
        FollowVerdict? verdict = listed.IsServed ? null : new FollowVerdict(
            FollowCode.Gone, "the hub has no such public model or revision",
            clock.Now.UnixMs + UnavailableChecks * swarm.Timings.FollowMs);
        follower.Update(repository, now => now with { Listed = listed, Head = null, Verdict = verdict });
        return false;
    }

    /// <summary>
    /// Looks a repository up as <c>add</c> does, which confirms that it is still public. Returns the download of the
    /// inspected commit, or null if its files are catalogued; its name then leads to them.
    /// </summary>
    internal async Task<DownloadPlan?> PlanAsync(
        Follower follower, FollowedRepository repository, Func<Task> listAgain, CancellationToken cancellation)
    {
        var (request, listed) = (CreateRequest(follower, repository), repository.Listed);
        async Task CheckAsync(string? name, string? commit, string licence)
        {
            if ((name, commit, licence) == (listed.Name, listed.Commit, repository.Licence)) return;
            await listAgain();
            throw new CommandException(ErrorCode.Changed, "it has changed since it was listed");
        }

        // A dependency may not be the head, and only the lookup records the name and revision as they are written.
        if (!repository.IsDependency && repository.Head?.SameAs is { } same)
        {
            var (target, access) = clients.Parse(request);
            using var client = clients.Create(target, access, CreateWait(follower), request.Options.Trigger);
            var lister = new RepositoryLister(client, target, follower.State);
            var now = await lister.DescribeAsync(listed.Name, cancellation);
            await CheckAsync(now?.Name, now?.Commit, repository.Licence);
            await RecordHeadAsync(listed, same, cancellation);
            return null;
        }
        // The lookup does not know the repository's former names.
        if (repository.Head?.InheritsLicence == true)
            request = request with { Options = request.Options with { Licence = repository.Licence } };
        request = request with { Confirm = plan => CheckAsync(plan.Model.Name, plan.Model.Commit, plan.Licence) };
        var found = await adds.LookUpAsync(request, isPreview: false, CreateWait(follower), cancellation);
        // A commit that could not be attached must pass the checks of space and budget before its download starts.
        if (found.Download is not null && repository.Head is { IsSmall: true } head)
            follower.Update(repository, now => now with { Head = head with { IsSmall = false } });
        if (found.Download is not null && repository.Head is { SameAs: not null })
            follower.Update(repository, now => now with { Head = new(now.Bytes, now.Licence) });
        follower.Update(repository, now => now with { BranchNote = found.BranchNote });
        clients.GetQuota(found.Access).CountFiles(found.Model.Files.Length);
        return found.Download;
    }

    internal async Task ListAsync(Follower follower, CancellationToken cancellation)
    {
        var (state, access) = (follower.State, follower.Access with { Token = "" });
        var target = new HubModelReference(access.Server, state.Rule.Source, "");
        using var client = clients.Create(target, access, CreateWait(follower), AddTrigger.NewPublication);
        var lister = new RepositoryLister(client, target, state);
        var listing = await LabListing.ReadAsync(state, lister, cancellation);
        if (listing.Repositories.Count == 0 && state is { WasChecked: false, Rule.Organisation: { } typed }
            && await lister.FindSpellingAsync(typed, cancellation) is { } spelling && spelling != typed)
        {
            follower.Update(now => now with { Rule = now.Rule.WithOrganisation(spelling) });
            listing = await LabListing.ReadAsync(follower.State, lister, cancellation);
        }
        follower.Successor = listing.Successor;
        follower.Update(now => listing.ApplyTo(now, clock.Now.UnixMs));
    }

    /// <summary>Makes a repository's name and head lead to the catalogued entry that has the same files.</summary>
    private async Task RecordHeadAsync(ListedRepository listed, string modelId, CancellationToken cancellation)
    {
        var entries = await swarm.ListEntriesAsync(cancellation);
        if (entries.FirstOrDefault(one => $"{one.ModelId}" == modelId) is not { } entry) return;
        var named = entries.ListCommitsOf(entry.Model);
        var seenMs = MainHistory.GetNextSeenMs(named, clock.Now.UnixMs);
        await matcher.RecordHeadAsync(entry.FirstCommit, listed.GetAliases(entry, seenMs), cancellation);
    }

    private static HubAddRequest CreateRequest(Follower follower, FollowedRepository repository) =>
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
