using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Previews, saves and removes follow rules for the owner's commands.</summary>
public sealed class FollowService(
    FollowStore store, FollowPlanner planner, FollowHubReader hub, FollowReader reader, FollowDownloads downloads,
    SwarmHandle swarm)
{
    // A preview of a large lab takes minutes of the rate limit, so the next preview and the confirmation continue it.
    private volatile Follower? _draft;

    /// <summary>Returns the rules with current plans.</summary>
    public async Task<IReadOnlyList<Follower>> ListAsync(CancellationToken cancellation)
    {
        var followers = store.All;
        if (followers.Count > 0) await planner.RefreshAsync(followers, cancellation);
        return followers;
    }

    /// <summary>
    /// Returns the rules with their last plans, without waiting for a download to start on a slow disk.
    /// </summary>
    public async Task<IReadOnlyList<Follower>> ListRecentAsync(CancellationToken cancellation) =>
        store.All is var all && all.All(follower => follower.Plan is not null) ? all : await ListAsync(cancellation);

    /// <summary>Checks every rule, and retries the repositories that failed, were cancelled or went missing.</summary>
    public async Task CheckNowAsync(CancellationToken cancellation)
    {
        foreach (var follower in await ListAsync(cancellation))
        {
            follower.Site?.Version = null;
            if (!follower.Rule.IsOnce) await reader.CheckAsync(follower, cancellation);
            follower.Update(state => state.Change(one => Retry(one) with { WasCatalogued = one.Revisions > 0 }));
            follower.Update(state => state.Change(ReadAgain));
        }
        downloads.Changed.Set();
    }

    /// <summary>Creates an unsaved rule, which starts with the options and progress of any existing one.</summary>
    /// <exception cref="CommandException">The request is invalid, or this node is not a curator.</exception>
    public async Task<Follower> DraftAsync(
        HubAddRequest source, V1.FollowOptions options, bool isOnce, CancellationToken cancellation)
    {
        var hubUrl = source.Hub.Length > 0 ? source.Hub : source.Endpoint;
        var (site, isAmbiguous) = isOnce ? default : FollowSource.ParseSite(source.Model, hubUrl);
        CommandException? siteError = null;
        if (site is not null)
        {
            var mirror = await DraftAsync(FollowRule.Create(site), source, "", new(), cancellation);
            if (!isAmbiguous || store.Find(mirror.Rule) is not null
                || (siteError = await reader.CheckAsync(mirror, cancellation)) is null)
                return _draft = await DraftAsync(mirror.Rule, source, "", options, cancellation);
        }
        var (name, server) = FollowSource.Parse(source.Model, hubUrl);
        var draft = await DraftAsync(FollowRule.Create(name, "", isOnce), source, server, options, cancellation);
        if (siteError is not null && store.Find(draft.Rule)?.Rule.Hub != draft.Rule.Hub
            && await reader.CheckAsync(draft, cancellation) is { } error)
            throw new CommandException(
                error, $"as a site, {siteError.Message}; as a hub, {error.Message}");
        return _draft = draft;
    }

    private async Task<Follower> DraftAsync(
        FollowRule initial, HubAddRequest source, string server, V1.FollowOptions options,
        CancellationToken cancellation)
    {
        var (name, saved) = (initial.Source, store.Find(initial)?.State);
        if (saved is not null && source.Hub.Length + server.Length == 0) source = source with { Hub = saved.Rule.Hub };
        if (saved?.Rule.Proxy is { } proxy && source.Proxy == ProxyEnvironmentVariables.None)
            source = source with { Proxy = proxy };
        var access = initial.IsMirror ? new(initial.Hub, Token: "", source.Proxy) : hub.GetAccess(source, server);
        var rule = (saved?.Rule ?? initial).With(options);
        rule = rule with { Hub = access.Hub, Proxy = access.Proxy.WithoutCredentials() };

        swarm.RequireCharter();
        var context = await planner.RefreshAsync([], cancellation);
        if (context.Scope is null)
            throw new CommandException(
                ErrorCode.NoCurator,
                $"only the founder and curators can add all of {name}; `weightswarm network curator list` shows " +
                "them. To propose one model, run `weightswarm add ORG/MODEL`");
        var previewed = _draft?.State is { } last && last.Network == context.Network
            && (last.Rule.Key, last.Rule.Hub) == (rule.Key, rule.Hub) ? last.Change(Retry) : null;
        var state = saved?.Network == context.Network
            ? saved.WithInspections(previewed ?? saved) : previewed ?? FollowState.Create(rule, context.Network);
        // Only a link with a key replaces the key and date that were saved or previewed.
        var pin = (saved ?? state).Rule.Site;
        rule = rule with { Site = initial.Site?.Key is not null ? initial.Site : pin };
        return new Follower(state with { Rule = rule with { Source = state.Rule.Source } }) { Access = access };
    }

    /// <summary>Lists and inspects a draft's repositories, so that its plan has every size and reason.</summary>
    /// <exception cref="CommandException">The server does not list the source.</exception>
    public async Task PreviewAsync(Follower draft, CancellationToken cancellation)
    {
        if (await reader.CheckAsync(draft, cancellation) is { } error) throw error;
        var context = await planner.RefreshAsync([draft], cancellation);
        // An inspection may reveal dependencies, which are inspected in turn. A failure is not retried here.
        HashSet<(string Key, bool IsServed, bool IsNeeded)> tried = [];
        bool IsFirstTry(FollowedRepository one) => tried.Add((one.Key, one.Listed.IsServed, one.Need is not null));
        while (draft.Plan![FollowCode.Unchecked].FirstOrDefault(one => IsFirstTry(one.Repository)) is { } next)
        {
            await reader.InspectAsync(draft, next.Repository, context, cancellation);
            context = await planner.RefreshAsync([draft], cancellation);
        }
    }

    /// <summary>Saves a draft. Returns the rule in use, and the models whose downloads it cancelled.</summary>
    /// <exception cref="CommandException">The server does not list a new rule's source.</exception>
    public async Task<(Follower Follower, IReadOnlyList<string> Cancelled)> SaveAsync(
        Follower draft, CancellationToken cancellation)
    {
        // An existing rule can be restricted even while its server is down.
        var saved = store.Find(draft.Rule)?.Rule;
        if ((saved?.Hub, saved?.Site?.Key) != (draft.Rule.Hub, draft.Rule.Site?.Key) || !draft.State.WasChecked)
            if (await reader.CheckAsync(draft, cancellation) is { } error) throw error;
        if (draft.Rule.IsOnce && draft.State.Repositories.IsEmpty)
            throw new CommandException(
                ErrorCode.NoSuchModel,
                $"{draft.Rule.Hub} lists no public model for {draft.Rule.Source}: check the name");
        var follower = draft;
        var cancelled = await downloads.ChangeRulesAsync(
            () =>
            {
                follower = store.Find(draft.Rule) ?? draft;
                store.Put(follower, old => old.Network == draft.State.Network
                    ? old.WithInspections(draft.State) with { Rule = draft.Rule } : draft.State);
                (follower.Access, follower.NextCheckMs, _draft) = (draft.Access, 0, null);
                follower.Site?.Version = null;
            },
            cancellation);
        return (follower, cancelled);
    }

    /// <summary>Removes a source's rules, and returns the models whose downloads that cancelled.</summary>
    /// <exception cref="CommandException">There is no such rule.</exception>
    public Task<IReadOnlyList<string>> RemoveAsync(string text, CancellationToken cancellation)
    {
        var hubUrl = store.All.Where(one => !one.Rule.IsMirror).Select(one => one.Rule.Hub)
            .FirstOrDefault(url => text.StartsWith(url, StringComparison.Ordinal));
        var site = SiteAddress.IsUrl(text) ? FollowRule.Create(SiteAddress.Parse(text)) : null;
        bool MeansSite(FollowRule rule) =>
            store.Find(rule) is not null || FollowSource.ParseSite(text, hubUrl ?? "") is (not null, false);
        var source = site is not null && MeansSite(site) ? site.Source : FollowSource.Parse(text, hubUrl ?? "").Source;
        var named = store.All.Where(one => one.Rule.Source.Equals(source, StringComparison.OrdinalIgnoreCase)).ToList();
        _draft = null;
        return named.Count > 0 ? downloads.ChangeRulesAsync(() => named.ForEach(store.Remove), cancellation)
            : throw new CommandException(
                ErrorCode.NoSuchRule, $"{source} is not followed; `weightswarm follow` lists the rules");
    }

    // A listing shows neither a new branch nor any change in an unlisted dependency.
    private static FollowedRepository ReadAgain(FollowedRepository repository) =>
        repository is { IsDependency: true, JobRevision: null }
            ? repository with { Listed = repository.Listed with { Commit = "" }, Verdict = null }
            : repository with { SurveyedMs = 0 };

    private static FollowedRepository Retry(FollowedRepository repository) =>
        repository.Verdict?.Code is FollowCode.Failed or FollowCode.Cancelled or FollowCode.NoSeeder
            or FollowCode.Rejected ? repository with { Verdict = null } : repository;
}
