using System.Net.Sockets;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>The models of a site's last accepted catalogue by id, and its seeders as HOST:PORT.</summary>
public sealed record FollowedSite(IReadOnlyDictionary<string, SiteModel> Models, IReadOnlyList<string> Seeders)
{
    /// <summary>The web server's validator for the catalogue; null if the next check must read it.</summary>
    internal string? Version { get; set; }

    internal IReadOnlyList<GatewayUrl> Gateways { get; init; } = [];

    /// <summary>The mirrored models whose attached commits have been compared with this catalogue.</summary>
    internal HashSet<Hash256> Copied { get; } = [];
}

/// <summary>Reads a followed network's site. Its methods throw <see cref="CommandException"/>.</summary>
public sealed class FollowSiteReader(
    FollowStore store, OriginRegistry origins, DaemonOptions options, SwarmHandle swarm, MirroredCommits commits,
    WorkPauseGate gate, Clock clock) : IFollowedWebSeeds
{
    private const int MaxSeeders = 16;

    /// <summary>Lists the site's models, and pins its key and the date of its catalogue.</summary>
    internal async Task ListAsync(Follower follower, CancellationToken cancellation)
    {
        using var client = CreateClient(follower);
        var (rule, nowMs) = (follower.Rule, clock.Now.UnixMs);
        var version = await ReadVersionAsync(client, follower.Access.Server.Root, cancellation);
        if (version is not null && version == follower.Site?.Version)
        {
            follower.Update(state => state with { CheckedMs = nowMs });
            await CopyCommitsAsync(follower, client, cancellation);
            return;
        }
        // The key is checked alone first, so that a stranger's catalogue is never built in memory.
        var catalogue = await CreateReader(client, follower).ReadCatalogueAsync(
            key => rule.Site!.Accept(rule.Source, new SiteCatalogue("", long.MaxValue, []) { Key = key }, nowMs),
            cancellation);
        var pin = rule.Site!.Accept(rule.Source, catalogue, nowMs);
        var models = catalogue.Models.Where(model => model.Entry.Active).DistinctBy(model => model.Entry.ModelId)
            .ToDictionary(model => $"{model.Entry.ModelId}");
        var listing = Describe(models.Values);
        follower.Site = new FollowedSite(models, [.. catalogue.Seeders.Take(MaxSeeders)])
        {
            Version = version,
            Gateways = catalogue.Gateways,
        };
        // The owner may have accepted another key during the request.
        follower.Update(state => state.Rule.Site!.Key != rule.Site.Key
            ? state : state.WithListing(listing, nowMs) with { Rule = state.Rule with { Site = pin } });
        await CopyCommitsAsync(follower, client, cancellation);
    }

    /// <summary>Copies the new commits of mirrored models, once for each version of the site's entry.</summary>
    private async Task CopyCommitsAsync(Follower follower, RestrictedHttpClient client, CancellationToken cancellation)
    {
        if (!store.All.Contains(follower) || follower.Plan is not { Suspension: "" } || gate.Fetches.IsPaused) return;
        var entries = (await swarm.ListEntriesAsync(cancellation)).ToLookup(entry => IsMirrored(follower, entry));
        var (site, own) = (follower.Site!, entries[false].ToList());
        foreach (var entry in entries[true].Where(entry => !site.Copied.Contains(entry.ModelId)))
        {
            if (site.Models.GetValueOrDefault($"{entry.ModelId}") is not { } listed) continue;
            await commits.UpdateAsync(CreateReader(client, follower), listed.Entry, entry, own, cancellation);
            site.Copied.Add(entry.ModelId);
        }
    }

    private static bool IsMirrored(Follower follower, CatalogueEntry entry) =>
        follower.State.Repositories.GetValueOrDefault($"{entry.ModelId}") is { WasCharged: true };

    /// <summary>Plans the download of a listed model. A lost model keeps this network's entry.</summary>
    internal async Task<DownloadPlan> PlanAsync(
        Follower follower, FollowedRepository repository, CancellationToken cancellation)
    {
        var models = follower.Site?.Models;
        var model = models?.GetValueOrDefault(repository.Key)
            ?? throw new CommandException(ErrorCode.Changed, "the site no longer lists it");
        var (content, _, proof) = await ReadModelAsync(follower, model.Entry, cancellation);
        var entries = (await swarm.ListEntriesAsync(cancellation)).ToList();
        var own = entries.FindAll(one => !IsMirrored(follower, one));
        var entry = entries.Find(one => one.ModelId == model.Entry.ModelId);
        if (entry is null)
        {
            using var client = CreateClient(follower);
            entry = MirroredNames.Restrict(model.Entry, own);
            entry = entry.Attach(await commits.ReadNewAsync(
                CreateReader(client, follower), model.Entry, content with { Entry = entry }, own, cancellation));
        }
        var download = CataloguedDownload.Create(
            entry, content.Manifest, entry.ProofHash == model.Entry.ProofHash ? proof : null) with
        {
            Newer = [.. models.Where(one => one.Value.Entry.Model == entry.Model && one.Value.AddedMs > model.AddedMs)
                .OrderBy(one => one.Value.AddedMs).Select(one => one.Key),
                .. own.Where(one => one.Model == entry.Model).Select(one => $"{one.ModelId}")],
        };
        var seeders = await ResolveAsync(follower, cancellation);
        return TorrentAddPlan.Create(download, content.Metainfo.ToEngineBytes(), seeders.Select(one => $"{one}"), [])
            .ToDownload(follower.GetOptions(repository));
    }

    /// <summary>Returns the seeders of the followed sites that list a model, and its metadata or null.</summary>
    public async Task<(IPEndPoint[], SiteModelMetadata?)> FindAsync(
        CatalogueEntry entry, CancellationToken cancellation)
    {
        (IPEndPoint[] seeders, SiteModelMetadata? metadata) = ([], null);
        foreach (var follower in ListFollowers(entry))
        {
            seeders = [.. seeders, .. await ResolveAsync(follower, cancellation)];
            try
            {
                metadata ??= await ReadModelAsync(follower, entry, cancellation);
            }
            catch (CommandException)
            {
                // Its seeders may have outlived the site.
            }
        }
        return (seeders, metadata);
    }

    async Task<IReadOnlyCollection<IPEndPoint>> IFollowedWebSeeds.FindSeedersAsync(
        CatalogueEntry entry, CancellationToken cancellation)
    {
        List<IPEndPoint> seeders = [];
        foreach (var follower in ListFollowers(entry)) seeders.AddRange(await ResolveAsync(follower, cancellation));
        return seeders;
    }

    IEnumerable<ListedWebSeed> IFollowedWebSeeds.Find(ModelContent content) => store.All.SelectMany(follower =>
    {
        if (follower.Site is not { } site || !site.Models.TryGetValue($"{content.Entry.ModelId}", out var model))
            return [];
        var router = CreateRouter(follower);
        // The download itself asks the origin directly, so it is listed only if the site is read through a proxy.
        var origin = router.FindProxy(follower.Access.Server.Root) is not null
            ? model.Entry.Origin : "";
        return GatewayUrl.ListWebSeeds(site.Gateways, origin, content, router);
    });

    internal static List<ListedRepository> Describe(IEnumerable<SiteModel> models) =>
    [
        .. models.GroupBy(model => model.Entry.Model).SelectMany(revisions => revisions.Zip(
            revisions.Count() == 1 ? [revisions.Key]
                : ModelNameHints.FormatDistinctNames([.. revisions.Select(model => model.Entry.FirstCommit)]),
            (model, label) => new ListedRepository(
                model.Entry.Model, $"{model.Entry.ModelId}", model.Entry.Licence, IsGated: false, 0, 0, 0)
            {
                Site = new ListedModel(label, model.Entry.Bytes, model.IsLost ? ListedModel.LostRank
                    : (model.IsVanished ? 0 : 3) + (model.Copies <= 1 ? 0 : model.Copies < model.Target ? 1 : 2)),
            })),
    ];

    private IEnumerable<Follower> ListFollowers(CatalogueEntry entry) =>
        store.All.Where(one => one.Site?.Models.ContainsKey($"{entry.ModelId}") == true);

    private async Task<SiteModelMetadata> ReadModelAsync(
        Follower follower, CatalogueEntry entry, CancellationToken cancellation)
    {
        using var client = CreateClient(follower);
        return await CreateReader(client, follower).ReadModelAsync(entry, cancellation);
    }

    /// <summary>Resolves the listed seeders, which have the same restrictions as origins.</summary>
    private async Task<List<IPEndPoint>> ResolveAsync(Follower follower, CancellationToken cancellation)
    {
        using RestrictedHttpClient restricted = origins.CreateClient(), chosen = CreateClient(follower);
        var (addresses, note) = (new List<IPEndPoint>(), "");
        foreach (var seeder in follower.Site!.Seeders)
        {
            if (!Uri.TryCreate($"tcp://{seeder}", UriKind.Absolute, out var url) || url.Port <= 0) continue;
            // The owner typed the site's own address, whereas a name could resolve to anything.
            var isChosen = url.HostNameType != UriHostNameType.Dns && url.Host == follower.Access.Server.Root.Host;
            try
            {
                var found = await (isChosen ? chosen : restricted).Router.ResolveAllowedAsync(url.Host, cancellation);
                addresses.AddRange(found.Take(MaxSeeders).Select(address => new IPEndPoint(address, url.Port)));
            }
            catch (Exception e) when (e is ForbiddenAddressException or SocketException)
            {
                note = PlainText.Sanitise($"the seeder {seeder} of {follower.Rule.Source} is not used: {e.Message}");
            }
        }
        follower.SeederProblem = note;
        return addresses;
    }

    /// <summary>Returns a text that changes with the catalogue, which can be megabytes long; null if unknown.</summary>
    private async Task<string?> ReadVersionAsync(RestrictedHttpClient client, Uri root, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(15), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        using var request = new HttpRequestMessage(HttpMethod.Head, new Uri(root, SiteLayout.Catalogue));
        try
        {
            using var response = await client.SendAsync(request, either.Token);
            var (tag, file) = (response.Headers.ETag, response.Content.Headers);
            // Dates, and the tags that servers derive from them, miss a second change within one second.
            var isReliable = file.LastModified is { } modified ? modified < response.Headers.Date : tag is not null;
            return response.IsSuccessStatusCode && isReliable
                ? FormattableString.Invariant($"{tag} {file.LastModified} {file.ContentLength}") : null;
        }
        catch (Exception e) when (e is HttpRequestException or IOException || timeout.IsCancellationRequested)
        {
            return null;
        }
    }

    private RestrictedHttpClient CreateClient(Follower follower) => new(CreateRouter(follower));

    private OutboundHttpConnector CreateRouter(Follower follower) =>
        SiteConnector.Create(follower.Access.Server.Root, options.WithCallerProxy(follower.Access.Proxy));

    private SiteReader CreateReader(RestrictedHttpClient client, Follower follower) =>
        new(client, new SiteAddress(follower.Access.Server.Root, Key: null), clock.Time);
}
