using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Torrent;

/// <summary>Finds the HTTP sources and seeders that followed sites name for a model. Thread-safe.</summary>
internal interface IFollowedWebSeeds
{
    IEnumerable<ListedWebSeed> Find(ModelContent content);

    /// <summary>Resolves the seeders that the sites list now, and returns the addresses that may be dialled.</summary>
    Task<IReadOnlyCollection<IPEndPoint>> FindSeedersAsync(CatalogueEntry entry, CancellationToken cancellation);
}

/// <summary>Downloads a catalogued model from outside seeders, gateways and its origin.</summary>
internal sealed class CataloguedModelDownloader(
    TorrentDownloader torrents, CataloguedModelAdder adder, OriginRegistry origins, SwarmHandle swarm, Clock clock,
    IFollowedWebSeeds webSeeds) : IDownloader
{
    /// <summary>Long enough for a new engine to search the DHT. The rule then tries its next model.</summary>
    private long TimeoutMs => Math.Clamp(swarm.Timings.FollowMs, 15_000, 120_000);

    public bool CanDownload(StoredDownloadJob job) => job is CataloguedTorrentJob;

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var torrent = attempt.Folder.ReadTorrent();
        var entry = torrent?.Catalogued?.ReadEntry() ?? throw attempt.CreateFolderGoneError();
        var content = ModelContentProvider.Check(entry, torrent.Catalogued.Manifest, torrent.Metainfo).Content;
        // After a start, every network counts as private until its rules are known.
        while (swarm.Charter is null) await Task.Delay(attempt.Space.RetryInterval, clock.Time, cancellation);
        if (content is not null && attempt.Job.Stored.IsFollowed)
            await adder.CheckDeclinesAsync(entry, content.Manifest, cancellation);
        var rules = new CataloguedTorrentRules(swarm.IsPrivate, content, CheckIdle, webSeeds);
        var request = await torrents.DownloadAsync(attempt, rules, cancellation);
        return OriginUrl.Parse(entry.Origin, out _) is { } url && origins.GetRejectionReason(url) is null
            ? request with { Origin = entry.Origin } : request;

        void CheckIdle(long idleMs)
        {
            if (idleMs > TimeoutMs && attempt.Job.Stored.IsFollowed)
                throw new CommandException(
                    attempt.Folder.GetAllocatedBytes() == 0 ? ErrorCode.NoSeeder : ErrorCode.SeederLeft,
                    "no seeder can be reached, so it will be retried"
                    + (swarm.IsPrivate ? "; a private network uses only the seeders that the site lists" : ""));
        }
    }

    public Task<AddModelResult>? TryAddAsync(
        DownloadAttempt attempt, AddModelRequest request, AddModelProgress progress, CancellationToken cancellation) =>
        adder.AddAsync(
            request, attempt.Folder.ReadTorrent() ?? throw attempt.CreateFolderGoneError(), progress, cancellation);
}
