using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Serves each model's files read-only as a v1 torrent under a second info-hash, for stock clients that cannot read
/// hybrid torrents. It is recreated when the held slices change, and never fetches anything.
/// </summary>
internal sealed partial class TwinTorrents(EngineHost host, ILogger<TwinTorrents> log)
{
    /// <summary>Updates a model's v1 torrent to serve the held slices.</summary>
    public async Task UpdateAsync(ModelCustody custody, CancellationToken stopping)
    {
        // While slices keep arriving, wait and recreate it once at the end.
        if (custody.TwinHeld.Equals(custody.Held) || custody.IsBusy && custody.Held.Count > custody.TwinHeld.Count)
            return;
        await DropAsync(custody, stopping);
        if (custody.Held.IsEmpty || !custody.Content.Metainfo.IsHybrid) return;
        custody.TwinHeld = custody.Held;
        try
        {
            custody.TwinKey = await host.Engine.AddAsync(new TorrentSpec
            {
                Metainfo = custody.Content.Metainfo.ToVersion1Bytes(),
                SaveFolder = custody.SaveFolder,
                SlicePieces = custody.DiskFiles.SlicePieces,
                PiecePriorities = new byte[custody.Entry.Pieces],
                VerifiedPieces = custody.VerifiedPieces(),
                ReadOnly = true,
                Private = custody.IsPrivate,
            }, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogNoTwin(custody.Entry.Model, e.Message);
        }
    }

    /// <summary>Removes a model's v1 torrent from the engine.</summary>
    public Task DropAsync(ModelCustody custody, CancellationToken stopping) =>
        DropAsync(custody, Timeout.InfiniteTimeSpan, stopping);

    /// <summary>Removes a model's v1 torrent. Returns whether the engine closed its files in time.</summary>
    public async Task<bool> DropAsync(ModelCustody custody, TimeSpan patience, CancellationToken stopping)
    {
        custody.TwinHeld = SliceSet.Empty;
        if (custody.TwinKey.Length == 0) return true;
        var key = custody.TwinKey;
        custody.TwinKey = "";
        return await host.RemoveAsync(key, patience, stopping);
    }

    [LoggerMessage(2040, LogLevel.Warning, "{Model} is not served to v1-only clients: {Problem}")]
    private partial void LogNoTwin(string model, string problem);
}
