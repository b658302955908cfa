using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>
/// Takes a copy's attached files from its holder, and the others from its seeders and gateways. Transfers must not
/// overlap.
/// </summary>
public sealed class CopyTransfer(NameSearch search, TemporaryEngineFactory engines, DaemonOptions network, Clock clock)
    : ICopyTransfer
{
    private const long MaxSearchIntervalMs = 20_000;

    // Each request to a holder that has gone offline lasts until its timeout.
    private const int MaxUnsentFiles = 3;

    /// <summary>The seeders that the user named, which may have private addresses.</summary>
    public IReadOnlyList<IPEndPoint> NamedSeeders { get; init; } = [];

    /// <summary>
    /// Maps a model id to the folder in which an earlier version may have left TORRENT/PATH, or to null. The requested
    /// files are moved out of it.
    /// </summary>
    public Func<Hash256, string?>? FindEarlierFolder { get; init; }

    /// <inheritdoc/>
    public async Task RunAsync(CopyRequest request, CancellationToken cancellation)
    {
        var (content, _) = await search.ReadMetadataAsync(request.Copy, cancellation);
        ImmutableArray<ManifestFile> inTorrent =
            [.. request.Files.Where(file => file.Bytes > 0).Intersect(content.Manifest.Files)];
        var (smallBytes, unsent) = await ReadSmallFilesAsync(request, request.Files.Except(inTorrent), cancellation);
        if (!inTorrent.IsEmpty)
            await DownloadAsync(content, request with { Files = inTorrent, Report = Report }, cancellation);
        // Reported last, because a holder that has lost a small file may be the only one with the weights.
        if (unsent is not null) throw unsent;

        void Report(TransferStatus status) => request.Report(status with
        {
            DoneBytes = smallBytes + status.DoneBytes,
            ReceivedBytes = smallBytes + status.ReceivedBytes,
        });
    }

    /// <summary>Hands over attached and empty files. Returns their bytes, and the error if one was not sent.</summary>
    private async Task<(long Bytes, CommandException? Unsent)> ReadSmallFilesAsync(
        CopyRequest request, IEnumerable<ManifestFile> files, CancellationToken cancellation)
    {
        var receivedBytes = 0L;
        var errors = new List<CommandException>();
        foreach (var file in files.OrderBy(file => file.Bytes))
        {
            if (errors.Count == MaxUnsentFiles) break;
            if (await TryReadAsync(file) is not { } bytes) continue;
            receivedBytes += bytes.Length;
            request.Report(new(receivedBytes, receivedBytes, IsChecking: false, Peers: 1, BytesPerSecond: 0));
            await request.OnArrived(file, StagedFiles.WriteWhole(request.StagingFolder, file, bytes), cancellation);
        }
        return (receivedBytes, errors.FirstOrDefault());

        async Task<byte[]?> TryReadAsync(ManifestFile file)
        {
            if (file.Bytes == 0) return [];
            try
            {
                return await search.ReadFileAsync(request.Copy.Holder, new(file.Sha256, file.Bytes), cancellation);
            }
            catch (CommandException e) when (e.Code == ErrorCode.NoMetainfo)
            {
                errors.Add(e);
                return null;
            }
        }
    }

    private async Task DownloadAsync(ModelContent content, CopyRequest request, CancellationToken cancellation)
    {
        if (FindEarlierFolder?.Invoke(request.Copy.Commit.ModelId) is { } earlier)
            foreach (var file in request.Files)
                StagedFiles.Adopt(request.StagingFolder, file, Path.Combine(earlier, content.Metainfo.Name, file.Path));

        await using var fetch = await StartFetchAsync(content, request, cancellation);
        try
        {
            await new CopyTorrentDownload(fetch, content.Metainfo, request, clock).RunAsync(cancellation);
        }
        catch (TorrentEngineException e)
        {
            // The engine runs and its folder exists, so it has rejected the torrent. Another copy may still work.
            throw CopyTorrentDownload.CreateInvalidTorrentError(e.Message);
        }
    }

    private async Task<TorrentFetch> StartFetchAsync(
        ModelContent content, CopyRequest request, CancellationToken cancellation)
    {
        var sources = new FetchSources(EngineAudience.Strangers(NamedSeeders))
        {
            Tuning = new EngineTuning { Settings = CopyTorrentDownload.EngineSettings },
            ListFoundSeeders = () => NamedSeeders.Union(request.ListSources().Select(copy => copy.Seeder)),
            MaxSearchIntervalMs = MaxSearchIntervalMs,
            Content = content.ForFirstCommit(),
            ListWebSeeds = () => FoundGateways.ListWebSeeds(request.ListSources(), content, network),
        };
        try
        {
            return await TorrentFetch.StartAsync(engines, sources, clock, cancellation);
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"{search.Query} cannot be downloaded: {e.Message}", e);
        }
    }
}
