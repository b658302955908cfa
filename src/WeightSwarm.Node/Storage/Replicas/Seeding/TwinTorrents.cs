using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// The version 1 twins of models: the same files under a second info-hash, served read-only to stock clients that
/// cannot read a hybrid. A twin follows what is held: made anew when that changes, and never fetching anything itself.
/// </summary>
internal sealed partial class TwinTorrents(EngineHost host, ILogger<TwinTorrents> log)
{
    /// <summary>Makes the twin serve what is held.</summary>
    public async Task UpdateAsync(ModelCustody custody, CancellationToken stopping)
    {
        // While slices come in one after the other, one twin at the end of them is enough.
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

    /// <summary>The engine lets go of the files.</summary>
    public Task DropAsync(ModelCustody custody, CancellationToken stopping) =>
        DropAsync(custody, Timeout.InfiniteTimeSpan, stopping);

    /// <summary>The same; answers whether it has done so in time.</summary>
    public async Task<bool> DropAsync(ModelCustody custody, TimeSpan patience, CancellationToken stopping)
    {
        custody.TwinHeld = SliceSet.Empty;
        if (custody.TwinKey.Length == 0) return true;
        var key = custody.TwinKey;
        custody.TwinKey = "";
        return await host.RemoveAsync(key, patience, stopping);
    }

    [LoggerMessage(2040, LogLevel.Warning, "{Model} is not served to clients of version 1 alone: {Problem}")]
    private partial void LogNoTwin(string model, string problem);
}
