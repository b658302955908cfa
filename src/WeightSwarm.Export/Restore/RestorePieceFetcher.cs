using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Gets the pieces for a restore. Those that this node has are read from its own folders, and a separate torrent engine
/// downloads the rest, so local replicas are never modified. The methods return the number of bytes downloaded.
/// </summary>
public sealed class RestorePieceFetcher(
    LocalRestoreSource localSource, SwarmHandle swarm, MemberFetchFactory members, OriginRegistry origins, Clock clock)
{
    /// <summary>
    /// The steps that differ between a restore into a staging folder and one streamed to the CLI: how local pieces are
    /// copied, and how the rest are downloaded.
    /// </summary>
    private sealed record FetchPlan(
        ModelContent Content, string StagingFolder,
        Func<LocalPieceReader, Task<LocalPieceCopyResult>> CopyLocal,
        Func<TorrentFetch, RestoreDownloader> CreateDownloader)
    {
        public bool SwarmOnly { get; init; }

        public IReadOnlyList<string> EngineSettings { get; init; } = [];

        /// <summary>Called when an uncatalogued model turns out to be incomplete on this node.</summary>
        public Action? OnLocalOnlyFailure { get; init; }
    }

    /// <summary>Streams pieces to the CLI. The buffer is created only if some must be downloaded.</summary>
    internal async Task<long> SendAsync(
        ModelContent content, PieceSender sender, string stagingFolder,
        Func<DownloadedPieceBuffer> createBuffer, CancellationToken cancellation)
    {
        var selection = RestoreFileSelection.Create(content, []);
        DownloadedPieceBuffer? buffer = null;
        var plan = new FetchPlan(content, stagingFolder, local => sender.SendLocalAsync(local, cancellation), fetch =>
        {
            buffer = createBuffer();
            return new RestoreDownloader(fetch, selection.ToTorrent(), buffer.Staging, clock, _ => { })
            {
                Buffer = buffer,
            };
        });
        try
        {
            return await FetchAsync(plan with { EngineSettings = DownloadedPieceBuffer.EngineSettings }, cancellation);
        }
        finally
        {
            buffer?.Dispose();
        }
    }

    /// <summary>Writes the pieces of the selected files to a staging folder.</summary>
    internal Task<long> FetchAsync(
        RestoreFileSelection selection, bool swarmOnly, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var wasEmpty = staging.GetAllocatedBytes() == 0;
        var plan = new FetchPlan(
            selection.Content, staging.Folder,
            source => new LocalPieceCopier(source, selection, staging, report).CopyAsync(cancellation),
            fetch => new RestoreDownloader(fetch, selection.ToTorrent(), staging, clock, report))
        {
            SwarmOnly = swarmOnly,
            OnLocalOnlyFailure = wasEmpty ? staging.Delete : null,
        };
        return FetchAsync(plan, cancellation);
    }

    internal async Task<SliceSet> GetSlicesWithoutSourceAsync(Hash256 model, CancellationToken cancellation) =>
        ModelSourceFinder.GetSlicesWithoutSource(await swarm.GetSourceSnapshotAsync(model, cancellation), model);

    /// <summary>
    /// Copies local pieces to the plan's destination, then downloads the rest. Returns the bytes downloaded.
    /// </summary>
    private async Task<long> FetchAsync(FetchPlan plan, CancellationToken cancellation)
    {
        var entry = plan.Content.Entry;
        var timeout = TimeSpan.FromMilliseconds(swarm.Timings.RestoreTimeoutMs);
        var isCatalogued = (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId) is not null;
        var local = await CopyLocalAsync();
        if (local.Incomplete.Count == 0) return 0;
        _ = localSource.ReportDamageAsync(entry.ModelId, local.Damaged);
        if ((await swarm.GetSourceSnapshotAsync(entry.ModelId, cancellation))?.View?.Find(entry.ModelId) is null)
        {
            plan.OnLocalOnlyFailure?.Invoke();
            throw localSource.CreateLocalOnlyError(entry, local.Incomplete);
        }

        await using var sources = await members.StartAsync(
            plan.Content, plan.EngineSettings, () => local.MissingSlices, () => !plan.SwarmOnly, cancellation);
        var fetch = plan.CreateDownloader(sources);
        if (await fetch.DownloadAsync(timeout, cancellation)) return fetch.FetchedBytes;
        // This node may have fetched the rest for itself, or got a disk back, in the meantime.
        var last = await CopyLocalAsync();
        if (last.Incomplete.Count == 0) return fetch.FetchedBytes;
        var isOwnCopyDamaged = local.Damaged.Count > 0 || last.Damaged.Count > 0;
        throw await CreateStallErrorAsync(
            entry, plan.StagingFolder, timeout, DescribeStall(fetch, isOwnCopyDamaged), cancellation);

        async Task<LocalPieceCopyResult> CopyLocalAsync() =>
            await plan.CopyLocal(await localSource.OpenAsync(plan.Content, isCatalogued, timeout, cancellation));
    }

    private async Task<CommandException> CreateStallErrorAsync(
        CatalogueEntry entry, string staging, TimeSpan timeout, string stall, CancellationToken cancellation)
    {
        var missing = await GetSlicesWithoutSourceAsync(entry.ModelId, cancellation);
        var reason = missing.IsEmpty
            ? $"every part is on a node that is online, but {stall}"
            : $"no node that has part {string.Join(", ", missing.Slices.Take(20))} is online " +
                $"(see `weightswarm why {ShellQuoting.Quote(entry.Model)}`)";
        if (!missing.IsEmpty && (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId) is null)
            reason = "the node that proposed it is offline";
        if (origins.Describe(entry) is { Length: > 0 } origin) reason += $"; the origin {entry.Origin} is {origin}";
        return new CommandException(
            ErrorCode.Incomplete,
            $"{entry.Model} cannot be completed now: no data arrived for {timeout.TotalSeconds:0} s, and {reason}. " +
            $"The partial download is kept in {staging}; run the same command again to resume");
    }

    private static string DescribeStall(RestoreDownloader fetch, bool isOwnCopyDamaged) => fetch switch
    {
        _ when isOwnCopyDamaged =>
            "this node's copy is damaged or unreadable: find and repair the damage with `weightswarm verify`",
        { ReceivedCorruptPiece: true } =>
            "a node sent damaged data: its owner can repair its copy with `weightswarm verify`",
        { Peers: 0 } => "no copy can be reached, directly or through a relay: see `weightswarm status`",
        _ => $"no node is sending data ({fetch.Peers} connected); they may be paused, or their logs may say why",
    };
}
