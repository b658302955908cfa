using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Platform.Threading;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Downloads a catalogued model from seeders outside this network, or else from its origin.</summary>
internal sealed class CataloguedModelDownloader(
    TorrentDownloader torrents, CataloguedModelAdder adder, OriginRegistry origins, WebSeedProxyServer proxy,
    SwarmHandle swarm, Clock clock) : IDownloadSource
{
    /// <summary>The errors of a rule's download that timed out, before and after some data arrived.</summary>
    public const string NoSeederCode = "no-seeder", StalledCode = "seeder-left";

    /// <summary>Long enough for a new engine to search the DHT. The rule then tries its next model.</summary>
    private long TimeoutMs => Math.Clamp(swarm.Timings.FollowMs, 15_000, 120_000);

    public bool CanDownload(StoredDownloadJob job) => job.ModelId is not null;

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var torrent = attempt.Folder.ReadTorrent();
        var entry = torrent?.Catalogued?.ReadEntry() ?? throw attempt.CreateFolderGoneError();
        var content = ModelContentProvider.Check(entry, torrent.Catalogued.Manifest, torrent.Metainfo).Content;
        // After a start, every network counts as private until its rules are known.
        while (swarm.Charter is null) await Task.Delay(attempt.Space.RetryInterval, clock.Time, cancellation);
        if (content is not null && attempt.Job.Stored.IsFollowed)
            await adder.CheckDeclinesAsync(entry, content.Manifest, cancellation);
        var (doneBytes, progressMs) = (-1L, 0L);
        WebSeedAttacher? origin = null;
        using var detach = new DisposeAction(() => origin?.Dispose());
        var request = await torrents.DownloadAsync(attempt, swarm.IsPrivate, WatchAsync, cancellation);
        return OriginUrl.Parse(entry.Origin, out _) is { } url && origins.GetRejectionReason(url) is null
            ? request with { Origin = entry.Origin } : request;

        async Task WatchAsync(ITorrentEngine engine, string key, TorrentStatus status)
        {
            if (status.TotalWantedDoneBytes > doneBytes || status.State == TorrentState.Checking)
                (doneBytes, progressMs) = (status.TotalWantedDoneBytes, clock.Now.MonotonicMs);
            var idleMs = clock.Now.MonotonicMs - progressMs;
            if (idleMs > TimeoutMs / 4) origin ??= new WebSeedAttacher(origins, proxy, engine);
            if (origin is not null && content is not null)
                await origin.UpdateAsync(key, content, wanted: true, cancellation);
            if (idleMs > TimeoutMs && attempt.Job.Stored.IsFollowed)
                throw new CommandException(
                    CommandExitCode.Incomplete, attempt.Folder.GetAllocatedBytes() == 0 ? NoSeederCode : StalledCode,
                    "no seeder can be reached, so it will be retried"
                    + (swarm.IsPrivate ? "; a private network uses only the seeders that the site lists" : ""));
        }
    }

    public Task<AddModelResult>? TryAddAsync(
        DownloadAttempt attempt, AddModelRequest request, AddModelProgress progress, CancellationToken cancellation) =>
        adder.AddAsync(
            request, attempt.Folder.ReadTorrent() ?? throw attempt.CreateFolderGoneError(), progress, cancellation);
}
