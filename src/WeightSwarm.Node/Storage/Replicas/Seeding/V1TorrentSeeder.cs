using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Serves each model read-only as a v1 torrent under a second info-hash, for clients that cannot read hybrid torrents.
/// That torrent never fetches, and is recreated when the stored slices change.
/// </summary>
internal sealed partial class V1TorrentSeeder(TorrentEngineHost host, ILogger<V1TorrentSeeder> log)
{
    /// <summary>Recreates a model's v1 torrent if the set of slices that this node holds has changed.</summary>
    public async Task UpdateAsync(LocalReplica replica, CancellationToken stopping)
    {
        // While slices keep arriving, wait and recreate it once at the end.
        if (replica.V1Held.Equals(replica.Held) || replica.IsBusy && replica.Held.Count > replica.V1Held.Count)
            return;
        await DropAsync(replica, stopping);
        if (replica.Held.IsEmpty || !replica.Content.Metainfo.IsHybrid) return;
        replica.V1Held = replica.Held;
        try
        {
            var spec = replica.CreateTorrentSpec(OnDiskMetainfoFactory.DescribeVersion1(replica)) with
            {
                StartsIdle = true,
                HasSaveFolder = true,
                PiecePriorities = new byte[replica.Entry.Pieces],
                VerifiedPieces = replica.GetVerifiedPieces(),
                ReadOnly = true,
            };
            replica.V1Key = await host.Engine.AddAsync(spec, stopping);
        }
        catch (TorrentEngineException e)
        {
            LogNoV1Torrent(replica.Entry.Model, e.Message);
        }
    }

    /// <summary>Removes a model's v1 torrent.</summary>
    public async Task DropAsync(LocalReplica replica, CancellationToken stopping)
    {
        var key = replica.V1Key;
        (replica.V1Key, replica.V1Held) = ("", SliceSet.Empty);
        if (key.Length > 0) await replica.WaitUnlessHungAsync(host.Engine.RemoveAsync(key, stopping));
    }

    [LoggerMessage(2041, LogLevel.Warning, "{Model} is not served to BitTorrent v1-only clients: {Problem}")]
    private partial void LogNoV1Torrent(string model, string problem);
}
