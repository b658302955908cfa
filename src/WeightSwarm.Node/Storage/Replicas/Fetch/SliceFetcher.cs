using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Starts and cancels downloads of model slices, as the replication planner requests. A requested slice that is left
/// missing is reported as failed by <see cref="ReplicaReporter"/>.
/// </summary>
internal sealed class SliceFetcher(
    ReplicaWorkQueue queue, ReplicaTable table, ReplicaReporter reporter, SliceTrashBin trash,
    SliceFolderSelector selector, EmptyReplicaCreator creator, SlicePrefetcher prefetcher)
{
    public async Task StartFetchAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        if (table.Models.TryGetValue(model, out var replica) && replica.IsShared && slice < replica.Entry.Slices)
            await FetchAsync(replica, replica.Slices[slice], stopping);
        // If the model had only trash, making space may have just removed it.
        if (replica is not { IsLoaded: true } && reporter.AwaitingMetadata.Add(model))
            queue.Watch(
                model, creator.FetchMetadataAsync(model, stopping),
                content => OnMetadataAsync(model, content, stopping),
                onFailed: () => reporter.AwaitingMetadata.Remove(model), needsPeers: true);
    }

    /// <summary>Cancels a fetch that the planner no longer wants. Never deletes a stored slice.</summary>
    public void CancelFetch(Hash256 model, int slice)
    {
        reporter.OnFetchCancelled(model, slice);
        if (table.Models.TryGetValue(model, out var replica) && slice < replica.Entry.Slices)
            replica.CancelFetch(slice);
    }

    /// <summary>
    /// Cancels the fetches into a donated folder whose size no longer has room for them. The planner learns that they
    /// failed, and requests those again that still fit.
    /// </summary>
    public void CancelIfTooSmall(DonationStatus status)
    {
        var donation = status.Donation;
        if (!donation.Returning && status.UsedBytes + status.ReservedBytes <= donation.QuotaBytes) return;
        foreach (var (replica, folder) in table.ListFolders(donation.Id))
            foreach (var slice in replica.Wanted.Where(slice => replica.GetFolder(slice) == folder))
                replica.CancelFetch(slice);
    }

    private async Task OnMetadataAsync(Hash256 model, ModelContent? content, CancellationToken stopping)
    {
        reporter.AwaitingMetadata.Remove(model);
        table.Dirty.Add(model);
        var slices = reporter.ListRequestedFetches(model);
        if (content is null || slices.Count == 0 || slices.Max() >= content.Entry.Slices) return;
        // The user may have added the model in place in the meantime; do not replace it.
        if (!table.Models.ContainsKey(model))
            await creator.CreateAsync(content, slices.Max(content.Entry.GetSliceBytes), stopping);
        if (!table.Models.ContainsKey(model)) return;
        foreach (var slice in slices) await StartFetchAsync(model, slice, stopping);
        if (table.Models.TryGetValue(model, out var replica)) await prefetcher.StartAsync(replica, stopping);
    }

    private async Task FetchAsync(LocalReplica replica, LocalSlice slice, CancellationToken stopping)
    {
        replica.SetPrefetch(slice.Index, isPrefetch: false);
        // A suspect slice is already being re-verified; only its corrupt pieces will be fetched.
        if (trash.Restore(replica, slice.Index) || slice.State != SliceState.Missing || replica.InPlace) return;
        if (await selector.TryStartFetchAsync(replica, slice, stopping)) return;
        // The planner counts the space of prefetches as free.
        if (replica.IsLoaded && prefetcher.CancelAll()) await selector.TryStartFetchAsync(replica, slice, stopping);
    }
}
