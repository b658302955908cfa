using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Determines what adding a magnet link or .torrent would download. Fetches only metadata.</summary>
internal sealed class TorrentAddPlanner(
    DaemonOptions options, DownloadJobManager jobs, CatalogueService catalogue, DownloadSpace space, SwarmHandle swarm)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(2);

    /// <exception cref="CommandException">The torrent is invalid or unavailable, or may not be added.</exception>
    public async Task<TorrentAddPlan> PlanAsync(TorrentAddRequest request, CancellationToken cancellation)
    {
        var plan = await ReadAsync(request, cancellation);
        var download = plan.ToDownload(request.Options);
        if (await FindPreservedAsync(download.Job, cancellation) is { } entry) return plan with { Preserved = entry };
        // Otherwise the licence comes from the model card, once it has been downloaded.
        if (plan.Licence.Length > 0)
            await catalogue.CheckNewAsync(plan.Name, plan.Bytes, plan.Licence, "", cancellation);
        else await catalogue.CheckBudgetAsync(plan.Name.ToString(), plan.Bytes, cancellation);
        space.Choose(download);
        return plan;
    }

    private async Task<CatalogueEntry?> FindPreservedAsync(StoredDownloadJob wanted, CancellationToken cancellation)
    {
        if (jobs.List().FirstOrDefault(job => job.IsFinished && job.Stored.Exit == 0 && job.Stored.IsSame(wanted))
            is not { Stored: var done }) return null;
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var known = snapshot.View?.Models.Select(model => model.Entry).FirstOrDefault(
            entry => entry.Active && entry.Model == done.Model && entry.Revision == done.Revision);
        return known is not null && ModelSourceFinder.GetSlicesWithoutSource(snapshot, known.ModelId).IsEmpty
            ? known : null;
    }

    private async Task<TorrentAddPlan> ReadAsync(TorrentAddRequest request, CancellationToken cancellation)
    {
        if (request.Magnet.Length == 0) return TorrentAddPlan.Create(request, request.Metainfo, [], [], options);
        var link = MagnetLink.Parse(request.Magnet) ?? throw CommandException.Usage(
            "bad-magnet",
            $"'{request.Magnet}' does not identify a torrent: a magnet link needs xt=urn:btih:… or xt=urn:btmh:…");
        TorrentAddPlan.Validate(request, torrentName: "");
        if (options.IsLoopbackOnly) link = link with { Trackers = [.. link.Trackers.Where(TorrentAddPlan.IsLoopback)] };
        var peers = TorrentAddPlan.FilterAllowed(link.Peers, options).ToList();
        var found = await MagnetMetadataFetcher.FindAsync(
            TorrentDownloader.CreateEngineOptions(options), link.ToString(), peers, _timeout, cancellation)
            ?? throw new CommandException(
                CommandExitCode.Incomplete, "no-peer",
                $"no peer sent the metadata of {link.Hashes[0]} within {_timeout.TotalMinutes:0} minutes: try again " +
                "later, or give the .torrent file");
        return TorrentAddPlan.Create(request, found, link.Trackers, peers, options);
    }
}
