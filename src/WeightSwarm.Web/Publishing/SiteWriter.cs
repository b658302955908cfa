using WeightSwarm.Control.Models;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard;

namespace WeightSwarm.Web.Publishing;

/// <summary>
/// Brings a site up to date. Files are written before anything links to them and removed after nothing does, so an
/// interrupted update leaves a working site.
/// </summary>
internal sealed class SiteWriter(
    SiteModelWriter models, ModelCardStore cards, SigningKeySelector keys, InviteBuilder invites, NodeStore store,
    GatewayChecker checker, VisitorReachCheck visitors, DaemonOptions options, SwarmHandle swarm, Clock clock)
{
    private const string UrlSetting = ":url";
    private const string Override = $"delete its {SiteLayout.Catalogue} to replace the site anyway";

    // The totals in each folder's index. Callers run one update at a time.
    private readonly Dictionary<string, SiteCapacity> _shown = [];

    /// <summary>Updates the existing folder of a validated request, from the snapshot of a public network.</summary>
    /// <exception cref="CommandException">The folder holds another site, or files with the same names.</exception>
    /// <exception cref="IOException">The folder is locked or cannot be written.</exception>
    public async Task<PublishReply> WriteAsync(
        PublishRequest request, SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        using var folder = new SiteFolder(request.Folder);
        var oldBytes = folder.Read(SiteLayout.Catalogue);
        var old = oldBytes is null ? null : SiteCatalogueCodec.Read(oldBytes, out _);
        using var key = await ChooseKeyAsync(old, request.Folder, snapshot, cancellation);
        var fingerprint = SiteCatalogueCodec.GetFingerprint(key.PublicKey);
        if (old is not null) await CheckCaughtUpAsync(old, request.Folder, snapshot, cancellation);
        var published = (old?.Models ?? []).ToDictionary(model => model.Entry.ModelId);
        // The signature identifies the site's own files even if the record was lost.
        if (old is not null && !folder.Record.ContainsKey(UrlSetting))
            foreach (var path in ListPaths(old.Models.Select(model => model.Entry))) folder.Record[path] = "";
        var url = request.HasUrl ? request.Url : folder.Record.GetValueOrDefault(UrlSetting, "");
        url = OriginUrl.Parse(url, out _)?.ToString() ?? "";
        folder.Record[UrlSetting] = url;

        var now = clock.Now;
        var reach = snapshot.GetReachability(now)!;
        var listed = SiteListing.Create(snapshot, reach, options.AnnouncedHost).ConvertAll(models.SelectCommits)
            .ConvertAll(model => model with { Quantisations = cards.ListQuantisations(model.Entry) });
        // The gateways are remembered in the signed catalogue, because other users may be able to edit the record.
        var gateways = request.Gateways.Count == 0 ? old?.Gateways ?? [] : GatewayUrl.ParseAll(request.Gateways);
        var sources = new LinkSources(request.Seeders, gateways, IsInDht: !options.IsLoopbackOnly);
        var pages = new SitePages(snapshot.Charter!.Name, url, fingerprint, sources, now.UnixMs);
        var paths = ListPaths(listed.Select(model => model.Entry)).ToHashSet();
        folder.Claim(paths);
        foreach (var name in SitePages.Assets) folder.Write($"assets/{name}", DashboardAssets.GetBytes(name));
        await checker.RefreshAsync(gateways, snapshot, cancellation);
        listed = listed.ConvertAll(model => model with { Gateways = checker.SelectServing(gateways, model.Entry) });
        var relatives = new ModelRelatives(ListedModel.Sort(listed));
        for (var i = 0; i < listed.Count; i++)
        {
            cancellation.ThrowIfCancellationRequested();
            listed[i] = await models.WriteAsync(
                folder, pages, listed[i] with { Relatives = relatives.Find(listed[i]) },
                published.GetValueOrDefault(listed[i].Entry.ModelId), cancellation);
        }

        var invite = request.Invite ? await invites.CreateAsync(cancellation) : null;
        // The node may have moved to a private network during the update.
        if (invite?.Invite.Network != snapshot.Network) invite = null;
        var catalogue = new SiteCatalogue(snapshot.Charter.Name, now.UnixMs, [.. listed.Select(model => model.Site)])
        {
            Seeders = [.. request.Seeders],
            Gateways = gateways,
            Invite = invite?.Invite,
            InviteAt = invite?.At,
        };
        var isUnchanged = old is not null && SitePages.FormatDate(old.UpdatedMs) == pages.Date
            && SiteCatalogueCodec.IsSame(
                oldBytes!, SiteCatalogueCodec.Write(catalogue with { UpdatedMs = old.UpdatedMs }, key));
        if (!isUnchanged)
        {
            folder.Write(SiteLayout.Catalogue, SiteCatalogueCodec.Write(catalogue, key));
            _shown.Remove(request.Folder);
        }
        var items = SiteFeedItems.Select(listed, folder.Record, published.ContainsKey, store.Content, now.UnixMs);
        foreach (var feed in SiteFeed.All)
            folder.Write(feed.File, Encoding.UTF8.GetBytes(feed.Render(catalogue.Name, url, items)));
        var capacity = SiteCapacity.Compute(reach.View, now).KeepLowerNeed(_shown.GetValueOrDefault(request.Folder));
        _shown[request.Folder] = capacity;
        var index = pages.RenderIndex(ListedModel.Sort(listed), capacity, invite, folder.ListPackages());
        folder.Write(SitePages.Index, Encoding.UTF8.GetBytes(index.ToString()));

        foreach (var path in folder.Record.Keys.Where(path => !paths.Contains(path) && IsModelFile(path)).ToList())
            folder.Remove(path);
        folder.SaveRecord();
        cards.KeepRendered(listed.Select(model => model.Entry));
        var unreachable = visitors.Diagnose(request, gateways, snapshot, reach);
        return new PublishReply
        {
            Unreachable = { unreachable?.Items ?? [] },
            UnreachableAdvice = unreachable?.ToString() ?? "",
            Folder = request.Folder,
            Link = url.Length > 0 ? pages.Link : "",
            Key = fingerprint,
            Invite = request.Invite,
            InviteWarning = invite?.Warning ?? "",
            Seeders = { request.Seeders },
            Gateways = { gateways.Select(gateway => $"{gateway}") },
            LoopbackSeeder = options.IsLoopbackOnly
                && PeerAddressReader.GetTorrentAddresses(snapshot, snapshot.Self) is [var own, ..] ? $"{own}" : "",
            Models = (uint)listed.Count,
            ModelsWithoutMetadata = (uint)listed.Count(model => !model.HasMetadata),
            FilesWritten = folder.Written,
            FilesRemoved = folder.Removed,
            CheckedMs = (ulong)now.UnixMs,
        };
    }

    /// <summary>
    /// Returns this network's key for a new site. An existing site keeps its key in a successor network, so that its
    /// links last. Refuses to replace the site of another publisher, or of an unrelated network.
    /// </summary>
    private async Task<NodeKey> ChooseKeyAsync(
        SiteCatalogue? old, string folder, SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        var current = keys.DeriveSiteKey(snapshot.Network);
        if (old is null || HasSigned(current)) return current;
        current.Dispose();
        var isSuccessor = old.Models.Count == 0 || await swarm.QueryNetworkAsync(
            core => old.Models.Any(model => core.GetEntries(model.Entry.ModelId).Count > 0), cancellation);
        return (isSuccessor ? keys.FindSiteKey(HasSigned) : null) ?? throw new CommandException(
            ErrorCode.OtherSite,
            $"'{folder}' holds the site of another network or node; publish to another folder, or {Override}, " +
            "which breaks the links that contain its key");

        bool HasSigned(NodeKey key) => SiteCatalogueCodec.GetFingerprint(key.PublicKey) == old?.Key;
    }

    /// <summary>Refuses to replace a site that knows more than a rebuilt node does.</summary>
    private async Task CheckCaughtUpAsync(
        SiteCatalogue old, string folder, SwarmSnapshot snapshot, CancellationToken cancellation)
    {
        var dropped = old.Models.Select(one => one.Entry.ModelId).Where(id => snapshot.View!.Find(id) is null).ToList();
        // A withdrawn model still has an entry.
        if (!snapshot.IsCaughtUp
            && await swarm.QueryNetworkAsync(core => dropped.Exists(id => core.GetEntries(id) is []), cancellation))
            throw new CommandException(
                ErrorCode.NotSynchronised,
                $"'{folder}' lists models that this node has no record of; try again a few minutes after " +
                $"`weightswarm status` shows another node online, or {Override}");
    }

    private IEnumerable<string> ListPaths(IEnumerable<CatalogueEntry> entries) =>
    [
        SitePages.Index, SiteLayout.Catalogue, .. SiteFeed.All.Select(feed => feed.File),
        .. SitePages.Assets.Select(name => $"assets/{name}"),
        .. entries.SelectMany(models.ListFiles, (entry, name) => SiteLayout.GetPath(entry.ModelId, name)),
    ];

    // Other users may be able to edit the record, so it alone must not decide what is deleted.
    private static bool IsModelFile(string path) => path.Split('/') is [_, var hex, var name]
        && Hash256.TryParseHex(hex, out var id)
        && (SiteModelWriter.Files.Contains(name) || CommitAttachment.IsFileName(name))
        && path == SiteLayout.GetPath(id, name);
}
