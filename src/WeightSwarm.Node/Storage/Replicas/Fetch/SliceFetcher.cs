using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>Starts and cancels downloads of model slices, as the replication planner requests.</summary>
internal sealed class SliceFetcher(
    ReplicaWorkQueue queue, DonationLedger ledger, ReplicaTable table, StoredSliceTracker holdings,
    ModelTorrentManager torrents,
    SliceTrashBin trash, SliceFolderSelector placer, EmptyReplicaCreator opener, LeftoverPieceScanner leftovers,
    SliceFlusher flusher, IdenticalFileFinder identical, SharedFileCorruptionHandler shared)
{
    public Task StartFetchAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        if (table.Models.TryGetValue(model, out var replica)) return FetchAsync(replica, slice, stopping);
        opener.Prepare(model, slice, stopping);
        return Task.CompletedTask;
    }

    /// <summary>Starts or fails the waiting fetches once a model's metadata arrives or proves unavailable.</summary>
    public async Task OnPreparedAsync(ReplicaWorkQueue.MetadataFetched prepared, CancellationToken stopping)
    {
        var slices = opener.DequeueWaiting(prepared);
        if (slices.Count == 0) return;
        var replica = prepared.Content is { } content && slices.Max() < content.Entry.Slices
            ? await opener.OpenAsync(content, slices.Max(content.Entry.GetSliceBytes), stopping)
            : null;
        foreach (var slice in slices)
            if (replica is null) holdings.PublishFailed(prepared.Model, slice);
            else await FetchAsync(replica, slice, stopping);
    }

    /// <summary>Cancels a fetch that the planner no longer wants. Never deletes a stored slice.</summary>
    public async Task CancelFetchAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        opener.Forget(model, slice);
        // Repairs continue even if the planner no longer needs the slice, because most of the data is present.
        if (!table.Models.TryGetValue(model, out var replica) || replica.Repairing.Contains(slice)
            || slice >= replica.Entry.Slices
            || replica[slice] is not (SliceState.Scanning or SliceState.Fetching)) return;
        replica.SetState(slice, SliceState.Missing);
        holdings.Drop(replica, slice);
        await torrents.PrioritiseAsync(replica, stopping);
    }

    /// <summary>Cancels a model's fetches and reports them as failed, so that they can be planned again.</summary>
    public async Task CancelAllAsync(LocalReplica replica, CancellationToken stopping)
    {
        foreach (var slice in replica.Wanted) await CancelFetchAsync(replica, slice, stopping);
    }

    /// <summary>Cancels a fetch and reports it as failed, so that it can be planned again.</summary>
    public async Task CancelFetchAsync(LocalReplica replica, int slice, CancellationToken stopping)
    {
        await CancelFetchAsync(replica.Entry.ModelId, slice, stopping);
        holdings.PublishFailed(replica.Entry.ModelId, slice);
    }

    /// <summary>Applies a <see cref="LeftoverPieceScanner"/> result, so that only missing pieces are fetched.</summary>
    public async Task OnExistingPiecesScannedAsync(ReplicaWorkQueue.PiecesScanned scan, CancellationToken stopping)
    {
        var replica = scan.Replica;
        if (!table.IsCurrent(replica)) return;
        var present = leftovers.ApplyScan(scan);
        foreach (var finding in scan.Findings) shared.OnCorruptionFound(replica, finding);
        leftovers.ScanPending(replica, stopping);
        // The engine learns which pieces are present only when a torrent is added.
        if (present > 0) await torrents.ReloadAsync(replica, stopping);
        if (!table.IsCurrent(replica)) return;
        await torrents.PrioritiseAsync(replica, stopping);
        await torrents.ConnectAsync(replica, stopping);
        foreach (var finding in scan.Findings) flusher.FlushIfComplete(replica, finding.Slice, stopping);
    }

    private async Task FetchAsync(LocalReplica replica, int slice, CancellationToken stopping)
    {
        if (!replica.IsShared || slice >= replica.Entry.Slices)
        {
            holdings.PublishFailed(replica.Entry.ModelId, slice);
            return;
        }
        // A suspect slice is already being re-verified; only its corrupt pieces will be fetched.
        if (replica[slice] is not (SliceState.Missing or SliceState.Trash) || trash.Restore(replica, slice)) return;
        await holdings.SettleReservationsAsync(stopping);
        var bytes = replica.Entry.GetSliceBytes(slice);
        var folder = replica[slice] == SliceState.Missing && !replica.InPlace
            ? await placer.PlaceAsync(replica, slice, stopping) : null;
        if (replica.NeedsReload && table.IsCurrent(replica)) await torrents.ReloadAsync(replica, stopping);
        if (!table.IsCurrent(replica))
        {
            // The model had only trash, and freeing space removed it. Start again.
            queue.Start(replica.Entry.ModelId, slice);
            return;
        }
        if (folder is null || ledger.TryReserve(folder.Donation!.Value, bytes) is not { } reservation)
        {
            holdings.PublishFailed(replica.Entry.ModelId, slice);
            return;
        }
        replica.Reserved[slice] = reservation;
        if (identical.Link(replica, slice))
        {
            replica.Unscanned = replica.Unscanned.With(slice);
            replica.PartlyCounted.Add(slice);
        }
        ExportedFileWriteProtector.Unprotect(replica, slice);
        replica.SetState(slice, replica.Unscanned.Contains(slice) ? SliceState.Scanning : SliceState.Fetching);
        holdings.PublishCapacity();
        if (replica.Stopped) await torrents.RestartAsync(replica, stopping);
        if (replica[slice] == SliceState.Scanning) leftovers.ScanPending(replica, stopping);
        if (replica[slice] != SliceState.Fetching) return;
        await torrents.PrioritiseAsync(replica, stopping);
        await torrents.ConnectAsync(replica, stopping);
        flusher.FlushIfComplete(replica, slice, stopping);
    }
}
