using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The step that follows every work item: it brings the torrent engine and the planner up to date with the models that
/// have changed. It depends only on their current state, so handlers need not know what a change entails.
/// </summary>
internal sealed class ReplicaSynchroniser(
    ReplicaTable table, TorrentSynchroniser torrents, ReplicaReporter reporter, CapacityReporter capacity,
    OriginFallbackManager origins)
{
    public async Task SyncAsync(CancellationToken stopping)
    {
        if (table.Dirty.Count == 0) return;
        Hash256[] dirty = [.. table.Dirty];
        foreach (var model in dirty)
        {
            if (table.Models.TryGetValue(model, out var replica)) await torrents.SyncAsync(replica, stopping);
            reporter.ReportHolding(model);
            table.Dirty.Remove(model);
        }
        // The planner must know the free space before it retries a failed fetch.
        capacity.Report();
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
            await torrents.PollAsync(replica, stopping);
            await origins.UpdateAsync(replica, stopping);
        }
        return isActive;
    }
}
