using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Torrent;

/// <summary>Determines what adding a magnet link or .torrent would download. Fetches only metadata.</summary>
public sealed class TorrentAddPlanner(
    DaemonOptions daemon, DownloadJobManager jobs, CatalogueService catalogue, DownloadSpace space, SwarmHandle swarm,
    ModelContentProvider contents, TemporaryEngineFactory engines, Clock clock)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Plans the repair of a catalogued model, or else a new one. For a catalogued model, <paramref name="askSites"/>
    /// returns more seeders, and the metadata if a followed site has it.
    /// </summary>
    /// <exception cref="CommandException">The torrent is invalid or unavailable, or may not be added.</exception>
    public async Task<TorrentAddPlan> PlanAsync(
        V1.TorrentSource source, AddOptions options,
        Func<CatalogueEntry, CancellationToken, Task<(IPEndPoint[], SiteModelMetadata?)>> askSites,
        CancellationToken cancellation) =>
        await PlanRepairAsync(source, options, askSites, cancellation)
        ?? await PlanNewAsync(source, options, cancellation);

    private async Task<TorrentAddPlan> PlanNewAsync(
        V1.TorrentSource source, AddOptions options, CancellationToken cancellation)
    {
        var plan = await ReadAsync(source, options, cancellation);
        var download = plan.ToDownload(options);
        if (await FindPreservedAsync(download.Job, cancellation) is { } entry) return plan with { Preserved = entry };
        // Otherwise the licence comes from the model card, once it has been downloaded.
        if (plan.Licence.Length > 0)
            await catalogue.CheckNewAsync(plan.Name, plan.Bytes, plan.Licence, "", cancellation);
        else await catalogue.CheckBudgetAsync(plan.Name.ToString(), plan.Bytes, cancellation);
        space.Choose(download);
        return plan;
    }

    /// <summary>
    /// Plans the download of the catalogued model that a magnet link identifies; null if there is none, or the options
    /// have a name.
    /// </summary>
    /// <exception cref="CommandException">The model's metadata is unavailable, or there is no space.</exception>
    private async Task<TorrentAddPlan?> PlanRepairAsync(
        V1.TorrentSource source, AddOptions options,
        Func<CatalogueEntry, CancellationToken, Task<(IPEndPoint[], SiteModelMetadata?)>> askSites,
        CancellationToken cancellation)
    {
        if (options.Name.Length > 0 || MagnetLink.Parse(source.Magnet) is not { } link) return null;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.View?.Models.FirstOrDefault(model => link.InfoHashes.Contains($"{model.Entry.ModelId}"))
            is not { Entry: var entry }) return null;
        var (seeders, listed) = await askSites(entry, cancellation);
        var content = listed?.Content ?? (await contents.GetAsync(entry, cancellation)).Content;
        link = FilterAllowed(new(
            [$"urn:btih:{Convert.ToHexStringLower(entry.InfoHashV1.AsSpan())}", $"urn:btmh:1220{entry.ModelId}"],
            swarm.IsPrivate ? [] : link.Trackers, [.. link.Peers.Union(seeders.Select(seeder => $"{seeder}"))]));
        var metainfo =
            content?.Metainfo.ToEngineBytes() ?? await FetchMetainfoAsync(link, swarm.IsPrivate, cancellation);
        var plan = TorrentAddPlan.Create(
            CataloguedDownload.Create(entry, content?.Manifest, listed?.Proof), metainfo, link.Peers, link.Trackers);
        if (plan.Bytes != entry.Bytes)
            throw new CommandException(
                ErrorCode.BadTorrent, $"the torrent of {entry.Model} does not match the catalogue");
        if (ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId).IsEmpty)
            return plan with { Preserved = entry };
        space.Choose(plan.ToDownload(options));
        return plan;
    }

    private async Task<CatalogueEntry?> FindPreservedAsync(StoredDownloadJob wanted, CancellationToken cancellation)
    {
        if (jobs.List().FirstOrDefault(job => job.Stored.Outcome == JobOutcome.Succeeded && job.Stored.IsSame(wanted))
            is not { Stored: var done }) return null;
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var known = snapshot.View?.Models.Select(model => model.Entry).FirstOrDefault(
            entry => entry.Active && entry.Model == done.Model && entry.Revision == done.Revision);
        return known is not null && ModelSourceFinder.GetSlicesWithoutSource(snapshot, known.ModelId).IsEmpty
            ? known : null;
    }

    private async Task<TorrentAddPlan> ReadAsync(
        V1.TorrentSource source, AddOptions options, CancellationToken cancellation)
    {
        if (source.Magnet.Length == 0)
            return TorrentAddPlan.Create(options, source.Metainfo.ToByteArray(), link: null, daemon);
        var link = MagnetLink.Parse(source.Magnet) ?? throw new CommandException(
            ErrorCode.BadMagnet,
            $"'{source.Magnet}' does not identify a torrent: a magnet link needs xt=urn:btih:… or xt=urn:btmh:…");
        TorrentAddPlan.Validate(options, torrentName: "");
        link = FilterAllowed(link);
        var found = await FetchMetainfoAsync(link, isPrivate: false, cancellation);
        return TorrentAddPlan.Create(options, found, link, daemon);
    }

    private MagnetLink FilterAllowed(MagnetLink link) => link with
    {
        Trackers = [.. link.Trackers.Where(url => !daemon.IsLoopbackOnly || TorrentAddPlan.IsLoopback(url))],
    };

    private async Task<byte[]> FetchMetainfoAsync(MagnetLink link, bool isPrivate, CancellationToken cancellation)
    {
        var seeders = new SeederList(daemon, clock.Time);
        await seeders.AddAsync(link.Peers, _ => true, cancellation);
        var audience = isPrivate ? EngineAudience.NamedSeeders : EngineAudience.Anyone;
        return await engines.FetchMetadataAsync(audience, $"{link}", seeders, _timeout, cancellation)
            ?? throw new CommandException(
                ErrorCode.NoPeer,
                $"no peer sent the metadata of {link.Hashes[0]} within {_timeout.TotalMinutes:0} minutes: try again " +
                "later, name a seeder by appending &x.pe=HOST:PORT to the link, or give the .torrent file");
    }
}
