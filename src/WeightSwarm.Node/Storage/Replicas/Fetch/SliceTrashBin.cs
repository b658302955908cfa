using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Manages the trash: model slices that the node has given up but not yet deleted. They stay in place, are served on
/// request, and can be restored without a fetch. They are deleted on expiry, or earlier if the user or the planner
/// needs the space. Verified data bypasses the trash only at the user's request, or after it has been moved to another
/// donated folder.
/// </summary>
internal sealed partial class SliceTrashBin(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, ReplicaTable table, DonationCleaner cleaner,
    ILogger<SliceTrashBin> log)
{
    /// <summary>Moves a slice to the trash. Peers have already been told that this node no longer keeps it.</summary>
    public void Put(CoreOutput.TrashSliceRequest release)
    {
        if (!table.Models.TryGetValue(release.Model, out var replica) || replica.InPlace ||
            replica[release.Slice] != SliceState.Held) return;
        var key = replica.GetFolder(release.Slice).Key;
        if (!store.Trash.Put(key, release.Slice, release.Reason, release.CopiesLeft, release.Unproven)) return;
        replica.SetState(release.Slice, SliceState.Trash);
        store.History.AddLocal(replica.Entry, [release.Slice], "released", "from this node: " + release.Reason switch
        {
            _ when release.Unproven => "the deadline passed",
            ReleaseReason.Trim => "surplus copy",
            ReleaseReason.DiskFault => "failing disk",
            ReleaseReason.Drain => "handed over",
            _ => "space was needed",
        });
        if (release.Unproven)
            LogUnproven(replica.Entry.Model, release.Slice, release.CopiesLeft);
        else
            LogReleased(replica.Entry.Model, release.Slice, release.Reason, release.CopiesLeft);
    }

    /// <summary>
    /// Deletes a cached slice without leaving it in the trash, because a peer has just proved that it has a replica and
    /// may not have one later. Does nothing if the slice is being moved or its folder is not writable.
    /// </summary>
    public async Task EvictAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        if (!table.GetSliceState(model, slice).Held || table.Models[model] is not { InPlace: false } replica
            || replica.Moving.Contains(slice)) return;
        var folder = replica.GetFolder(slice);
        if (!cleaner.CanErase(folder)
            || !store.Trash.Put(folder.Key, slice, ReleaseReason.Trim, copiesLeft: 1, unproven: false)) return;
        replica.SetState(slice, SliceState.Trash);
        LogEvicted(replica.Entry.Model, slice);
        await cleaner.EraseAsync(replica, folder, SliceSet.Create([slice]), stopping);
    }

    /// <summary>
    /// Restores a model slice from the trash. Returns false if it is not there. Also returns false if its donated
    /// folder is being emptied and no other donated folder has space for it.
    /// </summary>
    public bool Restore(LocalReplica replica, int slice) => replica[slice] == SliceState.Trash
        && (IsPresent(replica.GetFolder(slice)) || ledger.Choose(replica.Entry.GetSliceBytes(slice)) is not null)
        && RestoreInPlace(replica, slice);

    /// <summary>
    /// Restores the slices that were trashed while the node was handing off its data (draining), and returns their
    /// number. Skips models that are no longer shared.
    /// </summary>
    public int RestoreDrained()
    {
        var (unshared, restored) = (store.Unshared.List(), 0);
        foreach (var item in store.Trash.List())
            if (item.Reason == ReleaseReason.Drain && !unshared.Contains(item.Key.Model)
                && table.Find(item.Key) is var (replica, folder) && replica[item.Slice] == SliceState.Trash
                && IsPresent(folder) && RestoreInPlace(replica, item.Slice)) restored++;
        return restored;
    }

    /// <summary>
    /// Deletes trash that has expired or whose folder is short of space, and finishes deletions that a crash
    /// interrupted.
    /// </summary>
    public async Task UpdateAsync(
        IEnumerable<DonationStatus> donations, TimingProfile timings, CancellationToken stopping)
    {
        var now = store.Deadlines.Read();
        var shortage = donations.ToDictionary(s => s.Donation.Id, SpaceToFreeCalculator.GetExcessBytes);
        foreach (var (donation, _) in shortage.Where(s => s.Value > 0)) await EmptyDroppedAsync(donation, stopping);
        await EmptyLeftByOthersAsync(stopping);
        var trash = store.Trash.List();
        var knowsPeers = trash.Any(item => now - item.TrashedMs >= timings.TrashMs)
            && await swarm.GetSnapshotAsync(stopping) is { } snapshot && KnowsPeers(snapshot, timings);
        foreach (var model in trash.GroupBy(t => t.Key))
        {
            if (table.Find(model.Key) is not var (replica, folder) || !cleaner.CanErase(folder)) continue;
            if (folder.Donation is not { } donation || !shortage.TryGetValue(donation, out var wanted)) continue;
            var isExpired = model.Any(item => now - item.TrashedMs >= timings.TrashMs);
            var onlyHere = isExpired ? await FindLastCopiesAsync(replica, knowsPeers, stopping) : SliceSet.Empty;
            List<int> due = [];
            foreach (var item in model)
            {
                var isKept = now - item.TrashedMs < timings.TrashMs || !item.Unproven && onlyHere.Contains(item.Slice);
                if (!item.Emptying && isKept && wanted <= 0) continue;
                due.Add(item.Slice);
                wanted -= replica.Entry.GetSliceBytes(item.Slice);
            }
            shortage[donation] = wanted;
            // Let a fetch into the same folder finish first, unless the space is needed now.
            if (due.Count > 0 && (wanted > 0 || !replica.IsBusy))
                await cleaner.EraseAsync(replica, folder, SliceSet.Create(due), stopping);
        }
    }

    /// <summary>False in the first minutes after a start or a sleep, when a dead holder seems to be online.</summary>
    public static bool KnowsPeers(SwarmSnapshot snapshot, TimingProfile timings) =>
        snapshot.GetReachability(snapshot.Now)?.AwakeMs >= 2 * timings.StartupQuietMs;

    /// <summary>
    /// Frees space in a donated folder: first the partial data of cancelled fetches, then the trash, oldest first.
    /// Returns whether <paramref name="bytes"/> is now available. <paramref name="only"/> limits the trash to delete.
    /// </summary>
    public async Task<bool> FreeSpaceAsync(
        Guid donation, long bytes, CancellationToken stopping, IEnumerable<TrashedSlice>? only = null)
    {
        if (ledger.GetStatus(donation)?.AvailableBytes < bytes) await EmptyDroppedAsync(donation, stopping);
        foreach (var item in only ?? store.Trash.List())
        {
            if (ledger.GetStatus(donation) is not { AcceptsSlices: true } status) return false;
            if (status.AvailableBytes >= bytes) return true;
            if (table.Find(item.Key) is var (replica, folder) && folder.Donation == donation
                && cleaner.CanErase(folder))
                await cleaner.EraseAsync(replica, folder, SliceSet.Create([item.Slice]), stopping);
        }
        return ledger.GetStatus(donation) is { AcceptsSlices: true } last && last.AvailableBytes >= bytes;
    }

    private bool IsPresent(ReplicaFolder folder) =>
        folder.Donation is { } donation && ledger.GetStatus(donation) is { State: DonationState.Present };

    private bool RestoreInPlace(LocalReplica replica, int slice)
    {
        if (!store.Trash.Restore(replica.GetFolder(slice).Key, slice)) return false;
        replica.SetState(slice, SliceState.Held);
        LogRestored(replica.Entry.Model, slice);
        return true;
    }

    /// <summary>
    /// Returns a catalogued model's slices of which no other node keeps a good replica. Such a slice stays in
    /// the trash past its expiry: peers may have lost their replicas since this node gave up its own.
    /// </summary>
    private async Task<SliceSet> FindLastCopiesAsync(
        LocalReplica replica, bool knowsPeers, CancellationToken stopping) =>
        replica.Listing != ListingState.Catalogued ? SliceSet.Empty
            : !knowsPeers ? SliceSet.All(replica.Entry.Slices)
            : await swarm.GetSlicesNotHeldByPeersAsync(replica.Entry, stopping);

    private async Task EmptyDroppedAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var (replica, folder) in table.ListFolders(donation))
            if (replica.GetDroppedBytes(folder) > 0 && cleaner.CanErase(folder) && replica.IsLoadedFrom(folder))
                await cleaner.EraseAsync(replica, folder, replica.GetSlicesIn(folder, replica.Dropped), stopping);
    }

    private async Task EmptyLeftByOthersAsync(CancellationToken stopping)
    {
        foreach (var (replica, folder) in table.ListFolders())
        {
            if (folder.LeftByOthers.Count == 0 || replica.IsBusy || !replica.Moving.IsEmpty || !cleaner.CanErase(folder)
                || !replica.IsLoadedFrom(folder)) continue;
            var slices = SliceSet.Create(folder.LeftByOthers.Except(store.Scrubs.ListSuspect(folder.Key)));
            folder.LeftByOthers.Clear();
            // In a folder that has not been scanned yet, these ranges may be unrecorded slices.
            if (!slices.IsEmpty && !folder.Scan.IsFlagged) await cleaner.EraseAsync(replica, folder, slices, stopping);
        }
    }

    [LoggerMessage(2067, LogLevel.Information,
        "{Model}: moved slice {Slice} to the trash ({Reason}): {Copies} audited replicas exist elsewhere")]
    private partial void LogReleased(string model, int slice, ReleaseReason reason, int copies);

    [LoggerMessage(2068, LogLevel.Warning,
        "{Model}: moved slice {Slice} to the trash because the deadline for freeing space passed: " +
        "{Copies} replicas are known elsewhere, none audited")]
    private partial void LogUnproven(string model, int slice, int copies);

    [LoggerMessage(2190, LogLevel.Information, "{Model}: evicted cached slice {Slice}; a peer proved it has a copy")]
    private partial void LogEvicted(string model, int slice);

    [LoggerMessage(2062, LogLevel.Information, "{Model}: restored slice {Slice} from the trash")]
    private partial void LogRestored(string model, int slice);
}
