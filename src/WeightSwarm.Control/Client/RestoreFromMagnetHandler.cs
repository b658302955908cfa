using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Client;

/// <summary>Handles <c>restore MAGNET DIR</c> in the caller's process, for a model that no catalogue lists.</summary>
public static class RestoreFromMagnetHandler
{
    /// <summary>Restores the link's files into a folder, or only verifies that folder.</summary>
    /// <exception cref="CommandException">The link is invalid, no seeder responds, or the files cannot be
    /// written.</exception>
    public static async Task<RestoreResult> RunAsync(ClientRestore restore, StandaloneOptions options)
    {
        try
        {
            return await RestoreAsync(restore, options);
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"the magnet link cannot be downloaded: {e.Message}", e);
        }
    }

    private static async Task<RestoreResult> RestoreAsync(ClientRestore restore, StandaloneOptions options)
    {
        var (request, globs, cancellation) = (restore.Request, restore.Globs, restore.Cancellation);
        var link = MagnetLink.Parse(request.Model) ?? throw new CommandException(
            ErrorCode.BadMagnet,
            $"'{request.Model}' does not identify a torrent: a magnet link needs xt=urn:btih:… or xt=urn:btmh:…");
        using var rights = UnixUserImpersonation.Become(restore.User);
        var named = link.Peers.Concat(options.Peers).Concat(options.DhtNodes)
            .Select(SeederList.IsLoopback).Concat(link.Trackers.Select(TorrentAddPlan.IsLoopback)).ToList();
        var downloader = new StandaloneDownloader(options, named.Count > 0 && !named.Contains(false), restore.Report);
        if (options.IsPrivate) link = link with { Trackers = [] };
        if (downloader.IsLoopbackOnly)
            link = link with { Trackers = [.. link.Trackers.Where(TorrentAddPlan.IsLoopback)] };
        await downloader.Seeders.AddAsync(options.Peers.Concat(link.Peers), _ => true, cancellation);
        var metainfo = await downloader.FetchMetadataAsync(link, cancellation);
        var torrent = Version1Layout.Parse(metainfo) ?? throw new CommandException(
            ErrorCode.BadTorrent,
            $"the torrent {link.Hashes[0]} was not made by WeightSwarm; download it with a BitTorrent client, or " +
            "preserve it with `weightswarm add`");

        var pipeline = new RestorePipeline(
            new MagnetRestoreSource(torrent, globs, FetchAsync), request.Folder, new LinuxVolumeInspector(),
            restore.Report, cancellation);
        var result = RestoreReplyMapper.Map(request.Folder, await pipeline.RunAsync(request.Verify));
        result.Proof ??= new() { Problem = "a magnet link proves no commit; use --from with the model's site" };
        result.Model = new ModelInfo
        {
            // A link's display name is not covered by its hashes.
            Name = torrent.Name,
            InfoHashV1 = torrent.InfoHashes[0],
            InfoHashV2 = torrent.InfoHashes.ElementAtOrDefault(1) ?? "",
            Bytes = (ulong)torrent.Files.Sum(file => file.Bytes),
            Files = (uint)torrent.Files.Length,
            PieceLength = (ulong)torrent.PieceLength,
            State = ModelState.Local.ToName(),
        };
        return result;

        Task<long> FetchAsync(byte[] priorities, RestoreStagingFolder staging) => downloader.FetchAsync(
            new RestoreTorrent(link.Hashes[0], metainfo, priorities) { Trackers = link.Trackers }, staging,
            cancellation);
    }
}
