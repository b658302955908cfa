using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Erases the unfinished slices that nobody is fetching. They stay until their space is needed, so that a fetch can
/// resume, and then go before any complete slice does.
/// </summary>
internal sealed class UnfinishedSliceCleaner(NodeStore store, ReplicaTable table, DonationCleaner cleaner)
{
    /// <summary>
    /// Erases them from the donated folders that are short of space or are being emptied. Returns whether any went.
    /// </summary>
    public async Task<bool> UpdateAsync(IEnumerable<DonationStatus> donations, CancellationToken stopping)
    {
        var (isDraining, hasErased) = (store.Values.Drain.Get() is not null, false);
        foreach (var status in donations.Where(status => status.State != DonationState.Away))
            if (isDraining || status.Donation.Returning || SpaceToFreeCalculator.GetExcessBytes(status) > 0)
                hasErased |= await EraseAsync(status.Donation.Id, stopping);
        return hasErased;
    }

    /// <summary>Erases them from one donated folder. Returns whether any went.</summary>
    public async Task<bool> EraseAsync(Guid donation, CancellationToken stopping)
    {
        var hasErased = false;
        foreach (var (replica, folder) in table.FindFolders(
            (replica, folder) => folder.Donation == donation && !replica.GetUnfinished(folder).IsEmpty))
        {
            if (!cleaner.CanErase(folder) || !replica.IsLoadedFrom(folder)) continue;
            var slices = await ListUnchangedAsync(replica, folder);
            if (slices.IsEmpty) continue;
            var erased = await cleaner.EraseAsync(replica, folder, slices, ErasureReason.Unverified, stopping);
            hasErased |= !erased.IsEmpty;
        }
        return hasErased;
    }

    /// <summary>Leaves out the slices that may have been completed since their scan, and requests another.</summary>
    private async Task<SliceSet> ListUnchangedAsync(LocalReplica replica, ReplicaFolder folder)
    {
        var (all, cancelled) = (replica.GetUnfinished(folder), replica.GetSlicesIn(folder, replica.Dropped));
        if (all.Equals(cancelled) || folder.Scan.IsPending) return cancelled;
        try
        {
            var unchanged = all.Except(await new FolderScan(replica, folder, store).FindUnknownAsync());
            // A running fetch would outdate the new scan too.
            folder.Scan.IsRequested |= !unchanged.Equals(all) && !replica.IsBusy;
            return unchanged;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return cancelled;
        }
    }
}
