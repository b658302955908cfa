using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Checks that deleting from a nearly full volume frees space. Snapshots keep deleted data for weeks, and some file
/// systems report the space late. Deleted bytes stay "unfreed", also across restarts, until the free space has risen by
/// half as much. The rise is measured from its lowest point, because the owner may keep writing. Only the replica loop
/// changes this state; any thread may read it.
/// </summary>
internal sealed class UnfreedSpaceTracker(DonationStore store)
{
    // Smaller amounts are lost in a file system's own bookkeeping. They add up until they can be measured.
    private const long MinBytes = 256 << 10;

    private readonly ConcurrentDictionary<Guid, (long Bytes, long LowestFreeBytes)> _unfreed = [];

    public long GetBytes(Guid donation) => Get(donation).Bytes is >= MinBytes and var bytes ? bytes : 0;

    /// <summary>Records a deletion, given the folder's status from before it.</summary>
    public void OnDeleted(DonationStatus before, long bytes)
    {
        Update(before);
        var (earlier, lowest) = Get(before.Donation.Id);
        Save(before.Donation.Id, earlier + bytes, earlier == 0 ? before.VolumeFreeBytes : lowest);
    }

    /// <summary>Compares the volume's free space with what was deleted. Must be called periodically.</summary>
    public void Update(DonationStatus status)
    {
        var (id, free) = (status.Donation.Id, status.VolumeFreeBytes);
        var (bytes, lowest) = Get(id);
        if (status.State == DonationState.Away || bytes == 0) return;
        if (free - lowest >= bytes / 2) Save(id, 0, 0);
        else _unfreed[id] = (bytes, Math.Min(lowest, free));
    }

    private (long Bytes, long LowestFreeBytes) Get(Guid donation) => _unfreed.GetOrAdd(donation, store.GetUnfreed);

    private void Save(Guid donation, long bytes, long freeBytes)
    {
        store.SaveUnfreed(donation, bytes, freeBytes);
        _unfreed[donation] = (bytes, freeBytes);
    }
}
