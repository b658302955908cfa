using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The step that follows every work item: it brings the torrent engine and the planner up to date with the models that
/// have changed. It depends only on their current state, so handlers need not know what a change entails.
/// </summary>
internal sealed partial class ReplicaSynchroniser(
    ReplicaTable table, ModelTorrentManager torrents, TorrentDownloadController downloads,
    LeftoverPieceScanner leftovers, SliceFlusher flusher, ReplicaReporter reporter, CapacityReporter capacity,
    OriginFallbackManager origins, ILogger<ReplicaSynchroniser> log)
{
    private const int ModelsPerSync = 10, FewModels = 100;

    private int _unreportedSyncs;

    public async Task SyncAsync(CancellationToken stopping)
    {
        if (table.Dirty.Count == 0) return;
        Hash256[] dirty = [.. table.Dirty];
        foreach (var model in dirty)
        {
            if (table.Models.TryGetValue(model, out var replica)) await SyncTorrentAsync(replica, stopping);
            reporter.ReportHolding(model);
            table.Dirty.Remove(model);
        }
        // The planner must know the free space before it retries a failed fetch. A report visits every model, so a
        // large node leaves most of the others to the next poll.
        if (dirty.Any(reporter.HasRequestedFetches) || ++_unreportedSyncs * ModelsPerSync + FewModels > table.Count)
        {
            _unreportedSyncs = 0;
            capacity.Report();
        }
        foreach (var model in dirty) reporter.ReportFetches(model);
    }

    /// <summary>Does the periodic work of the torrents and web seeds. Returns whether any model had some.</summary>
    public async Task<bool> PollAsync(long nowMs, CancellationToken stopping)
    {
        await origins.PublishUsableAsync(stopping);
        var isActive = false;
        foreach (var replica in table.Models.Values)
        {
            if (nowMs >= replica.RestartAtMs) replica.NeedsRestart = true;
            if (replica.IsSettled || !replica.IsShared) continue;
            isActive = true;
            await torrents.UpdateV1Async(replica, stopping);
            await downloads.PollAsync(replica, stopping);
            // Connections must be renewed even if nothing has changed.
            if (replica.IsBusy || replica.NeedsReload) replica.MarkDirty();
            await origins.UpdateAsync(replica, nowMs, stopping);
        }
        return isActive;
    }

    /// <summary>Starts what is due and not yet running. After a failure, the next poll tries again.</summary>
    private async Task SyncTorrentAsync(LocalReplica replica, CancellationToken stopping)
    {
        try
        {
            if (replica.NeedsReload || replica.NeedsRestart) await torrents.ReloadAsync(replica, stopping);
            if (!replica.IsLoaded) return;
            if (replica.IsShared) await downloads.PrioritiseAsync(replica, stopping);
            leftovers.ScanPending(replica, stopping);
            flusher.FlushComplete(replica, stopping);
            if (replica.IsShared && !replica.Fetching.IsEmpty) await downloads.ConnectAsync(replica, stopping);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogFailed(replica.Entry.Model, e.Message);
            replica.NeedsReload = true;
        }
    }

    [LoggerMessage(2003, LogLevel.Error, "{Model}: cannot update its torrent; will retry: {Problem}")]
    private partial void LogFailed(string model, string problem);
}
