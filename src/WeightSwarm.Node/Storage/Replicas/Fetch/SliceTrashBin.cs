using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Manages the trash: model slices that the node has given up but not yet deleted. They stay in place, are served on
/// request, and can be restored without a fetch. They are deleted on expiry, or earlier if the user or the planner
/// needs the space. A slice that turns out to be the last copy becomes a replica again.
/// </summary>
internal sealed partial class SliceTrashBin(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, ReplicaTable table, DonationCleaner cleaner,
    UnfinishedSliceCleaner unfinished, ErasureEvidence evidence, CopyProofs proofs, Clock clock,
    ILogger<SliceTrashBin> log)
{
    private static readonly ImmutableArray<ErasureReason> _reasons =
        [ErasureReason.OwnersOrder, ErasureReason.CopiesElsewhere];
    private long _reviewAtMs = long.MinValue;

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
    /// Restores a model slice from the trash. Returns false if it is not there. Also returns false if its donated
    /// folder is being emptied and no other donated folder has space for it.
    /// </summary>
    public bool Restore(LocalReplica replica, int slice)
    {
        if (replica[slice] != SliceState.Trash) return false;
        var hasPlace =
            IsPresent(replica.GetFolder(slice)) || ledger.Choose(replica.Entry.GetSliceBytes(slice)) is not null;
        return hasPlace && RestoreInPlace(replica, slice);
    }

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
    /// Deletes trash that has expired or whose space is needed or wanted back, finishes deletions that were
    /// interrupted, and restores last copies.
    /// </summary>
    public async Task UpdateAsync(
        IEnumerable<DonationStatus> donations, TimingProfile timings, CancellationToken stopping)
    {
        var folders = donations.ToDictionary(status => status.Donation.Id);
        var expiredMs = store.Deadlines.Read() - timings.TrashMs;
        var shortage = folders.ToDictionary(each => each.Key, each => SpaceToFreeCalculator.GetExcessBytes(each.Value));
        await EmptyLeftByOthersAsync(stopping);
        var isUrgent = shortage.Values.Any(bytes => bytes > 0);
        if (!isUrgent && clock.Now.MonotonicMs < _reviewAtMs) return;
        var trash = store.Trash.List();
        if (trash.Count == 0) return;
        // Soon enough to use the proofs that arrive too late for this review.
        _reviewAtMs = clock.Now.MonotonicMs + timings.ProofValidityMs / 4;
        var network = await ReadNetworkAsync(timings, stopping);
        var isDraining = store.Values.Drain.Get() is not null;
        foreach (var model in trash.GroupBy(item => item.Key))
        {
            if (table.Find(model.Key) is not var (replica, folder)
                || !shortage.TryGetValue(folder.Donation!.Value, out var wanted)) continue;
            // After a failed deletion, a slice may have been fetched again.
            var refetched = model.Where(item => item.Emptying && replica[item.Slice] != SliceState.Missing
                && replica.GetFolder(item.Slice) == folder).ToList();
            if (refetched.Count > 0) store.Trash.RemoveEmptied(folder.Key, ToSet(refetched).Slices);
            var items = model.Except(refetched).ToList();

            var needed = TakeBytes(replica, items, wanted);
            bool IsDue(TrashedSlice item) => item.Emptying || item.TrashedMs <= expiredMs;
            // Let a fetch of the same model finish first, unless the space is needed now.
            var expired = items.Where(item => !replica.IsBusy && IsDue(item));
            var erased = await EraseAsync(replica, folder, needed.Union(ToSet(expired)), stopping);
            var wantedBack = ToSet(items.Where(item => TrashPolicy.IsWantedBack(
                item.Reason, replica.Listing, folders[folder.Donation.Value].Donation, isDraining))).Except(erased);
            // Not on the owner's order, so that a deadline can be cancelled until an unproved slice expires.
            if (!replica.IsBusy && CanErase(replica, folder, wantedBack))
                erased = erased.Union(
                    await cleaner.EraseAsync(replica, folder, wantedBack, ErasureReason.CopiesElsewhere, stopping));
            shortage[folder.Donation.Value] -= erased.Slices.Sum(replica.Entry.GetSliceBytes);
            items.RemoveAll(item => erased.Contains(item.Slice));
            await RestoreLastCopiesAsync(replica, folder, items, needed, network, stopping);
        }
    }

    /// <summary>
    /// Frees space in a donated folder: first the unfinished slices, then the trash, oldest first.
    /// Returns whether <paramref name="bytes"/> is now available. <paramref name="only"/> limits the trash to delete.
    /// New data takes only the space of slices that another node has.
    /// </summary>
    public async Task<bool> FreeSpaceAsync(
        Guid donation, long bytes, CancellationToken stopping, IEnumerable<TrashedSlice>? only = null)
    {
        if (ledger.GetStatus(donation)?.AvailableBytes < bytes) await unfinished.EraseAsync(donation, stopping);
        List<List<TrashedSlice>> refused = [];
        foreach (var model in (only ?? store.Trash.List()).GroupBy(item => item.Key))
        {
            var items = model.ToList();
            while (items.Count > 0 && table.Find(model.Key) is var (replica, folder) && folder.Donation == donation
                && cleaner.CanErase(folder))
            {
                if (ledger.GetStatus(donation) is not { AcceptsSlices: true } status) return false;
                if (status.AvailableBytes >= bytes) return true;
                var needed = TakeBytes(replica, items, bytes - status.AvailableBytes);
                var erased = await cleaner.EraseAsync(replica, folder, needed, ErasureReason.CopiesElsewhere, stopping);
                items.RemoveAll(item => erased.Contains(item.Slice));
                if (!erased.IsEmpty) continue;
                refused.Add(items);
                break;
            }
        }
        if (ledger.GetStatus(donation) is { AcceptsSlices: true } last && last.AvailableBytes >= bytes) return true;

        var network = await ReadNetworkAsync(swarm.Timings, stopping);
        foreach (var items in refused)
            if (table.Find(items[0].Key) is var (replica, folder))
                await RestoreLastCopiesAsync(replica, folder, items, ToSet(items), network, stopping);
        return false;
    }

    private bool CanErase(LocalReplica replica, ReplicaFolder folder, SliceSet slices) =>
        !slices.IsEmpty && replica.IsLoadedFrom(folder) && cleaner.CanErase(folder);

    private bool IsPresent(ReplicaFolder folder) =>
        folder.Donation is { } donation && ledger.GetStatus(donation) is { State: DonationState.Present };

    private bool RestoreInPlace(LocalReplica replica, int slice)
    {
        if (!store.Trash.Restore(replica.GetFolder(slice).Key, slice)) return false;
        replica.SetState(slice, SliceState.Held);
        proofs.Forget(replica.Entry.ModelId, slice);
        LogRestored(replica.Entry.Model, slice);
        return true;
    }

    private static SliceSet ToSet(IEnumerable<TrashedSlice> items) => SliceSet.Create(items.Select(item => item.Slice));

    /// <summary>Returns the first slices that together have at least this many bytes; none for 0 or less.</summary>
    private static SliceSet TakeBytes(LocalReplica replica, List<TrashedSlice> items, long bytes)
    {
        var count = 0;
        for (; count < items.Count && bytes > 0; count++) bytes -= replica.Entry.GetSliceBytes(items[count].Slice);
        return ToSet(items.Take(count));
    }

    /// <summary>Returns the state of the network; null while it is too early to tell what other nodes keep.</summary>
    private async Task<SwarmSnapshot?> ReadNetworkAsync(TimingProfile timings, CancellationToken stopping) =>
        await swarm.GetSnapshotAsync(stopping) is { } snapshot && ErasureEvidence.KnowsPeers(snapshot, timings)
            ? snapshot : null;

    /// <summary>Erases trashed slices for the first reason that holds, and returns those that had one.</summary>
    private async Task<SliceSet> EraseAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet slices, CancellationToken stopping)
    {
        var erased = SliceSet.Empty;
        foreach (var reason in _reasons)
        {
            var left = slices.Except(erased);
            if (!CanErase(replica, folder, left)) break;
            erased = erased.Union(await cleaner.EraseAsync(replica, folder, left, reason, stopping));
        }
        return erased;
    }

    /// <summary>
    /// Offers the slices that no other node keeps to the network again, unless they may be erased regardless. Trash
    /// counts as free space, so a slice whose space is <paramref name="needed"/> cannot wait for a holder to wake up.
    /// </summary>
    private async Task RestoreLastCopiesAsync(
        LocalReplica replica, ReplicaFolder folder, List<TrashedSlice> items, SliceSet needed, SwarmSnapshot? network,
        CancellationToken stopping)
    {
        if (!replica.IsLoadedFrom(folder)) return;
        List<TrashedSlice> last = [];
        if (replica.Listing != ListingState.Catalogued)
        {
            bool CannotWait(int slice) => network is not null && needed.Contains(slice);
            last = items.FindAll(item => item.Unproven || CannotWait(item.Slice));
        }
        else if (network?.View is { } view && view.Find(folder.Key.Model) is { } model)
        {
            var onlyHere = ErasureRule.FindLastCopies(view, model, network.Now);
            bool MustStay(int slice) =>
                proofs.IsUnprovable(view, replica.Entry, slice) || view.GuardsCommit(model, slice);
            bool BlocksNeededSpace(int slice) => needed.Contains(slice) && MustStay(slice);
            last = items.FindAll(item => onlyHere.Contains(item.Slice) || BlocksNeededSpace(item.Slice));
        }
        if (last.Count == 0) return;

        var all = await evidence.CollectAsync(replica, folder, ToSet(last), ErasureReason.OwnersOrder, stopping);
        foreach (var (slice, facts) in all)
        {
            if (_reasons.Any(reason => ErasureRule.Permits(reason, facts))) continue;
            LogLastCopy(replica.Entry.Model, slice);
            if (replica[slice] == SliceState.Trash && RestoreInPlace(replica, slice)) continue;
            // Its deletion had started, so only a scan can tell what is left.
            store.Models.ForgetSlices(folder.Key, SliceSet.Create([slice]));
            folder.Scan.IsFlagged = folder.Scan.IsRequested = true;
        }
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
            if (!slices.IsEmpty && !folder.Scan.IsFlagged)
                await cleaner.EraseAsync(replica, folder, slices, ErasureReason.Unverified, stopping);
        }
    }

    [LoggerMessage(2067, LogLevel.Information,
        "{Model}: moved slice {Slice} to the trash ({Reason}): {Copies} audited replicas exist elsewhere")]
    private partial void LogReleased(string model, int slice, ReleaseReason reason, int copies);

    [LoggerMessage(2068, LogLevel.Warning,
        "{Model}: moved slice {Slice} to the trash because the deadline for freeing space passed: " +
        "{Copies} replicas are known elsewhere, none audited")]
    private partial void LogUnproven(string model, int slice, int copies);

    [LoggerMessage(2533, LogLevel.Warning, "{Model}: keeping trashed slice {Slice}, which may be the last copy")]
    private partial void LogLastCopy(string model, int slice);

    [LoggerMessage(2062, LogLevel.Information, "{Model}: restored slice {Slice} from the trash")]
    private partial void LogRestored(string model, int slice);
}
