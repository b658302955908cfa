using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// When a disk has been missing for longer than the network's grace period, reports its slices as lost, so that the
/// planner can fetch them to this node's other disks. A deleted folder gets no grace period. The old files are reused
/// if they return.
/// </summary>
internal sealed class LostDiskReporter(
    NodeStore store, SwarmHandle swarm, ReplicaTable table, ReplicaReporter reporter, DonatedReplicaLoader loader,
    Clock clock)
{
    /// <summary>
    /// Marks overdue slices as lost, but only those that a peer can supply and that fit on other disks.
    /// </summary>
    public async Task UpdateAsync(
        ImmutableArray<DonationStatus> donations, TimingProfile timings, CancellationToken stopping)
    {
        var freeBytes = donations.Sum(status => status.AvailableBytes);
        foreach (var folder in table.UnavailableFolders.ToList())
        {
            var key = folder.Key;
            var hasNowhereToFetch = freeBytes <= 0 && folder.Missing is null;
            if (hasNowhereToFetch || reporter.GetUnavailable(key.Model).IsEmpty
                || store.Models.Find(key) is not { } local || store.Entries.Get(key.Model) is not { } entry) continue;
            var snapshot = await swarm.GetSnapshotAsync(stopping);
            var sinceMs = snapshot?.View?.Find(key.Model)?.Holders.FirstOrDefault(h => h.Node == snapshot.Self)
                ?.UnavailableSinceMs ?? 0;
            if (sinceMs == 0 || clock.Now.UnixMs - sinceMs < timings.GraceMs) continue;
            if (folder.Missing is not null)
            {
                await GiveUpAsync(folder, stopping);
                continue;
            }
            var unobtainable = ModelSourceFinder.GetSlicesNotHeldByPeers(snapshot, entry);
            ReportLost(key, ListAway(local).Except(unobtainable.Slices)
                .TakeWhile(slice => (freeBytes -= entry.GetSliceBytes(slice)) >= 0));
        }
    }

    /// <summary>Marks the slices of deleted folders as lost.</summary>
    public void ReportDeleted(ImmutableArray<DonationStatus> donations)
    {
        foreach (var status in donations.Where(status => status.Fault is { IsDeleted: true }))
            foreach (var local in store.ListFolders(status.Donation.Id))
                ReportLost(local.Key, ListAway(local));
    }

    /// <summary>
    /// Makes a pool's model folder writable again. Its new files may hide the missing ones, so peers must have every
    /// slice in those.
    /// </summary>
    public async Task GiveUpAsync(UnavailableFolder folder, CancellationToken stopping)
    {
        var key = folder.Key;
        if (folder.Missing is not { Slices: var missing } || store.Entries.Get(key.Model) is not { } entry) return;
        var held = table.Models.GetValueOrDefault(key.Model)?.Held ?? SliceSet.Empty;
        var unobtainable = await swarm.GetSlicesNotHeldByPeersAsync(entry, stopping);
        if (missing.Except(held).Slices.Any(unobtainable.Contains)) return;
        await loader.ReloadAsync([key.Model], whileUnloaded: () => ReportLost(key, missing.Slices), stopping);
    }

    private IEnumerable<int> ListAway(LocalModelFolder local) =>
        local.Verified.Slices.Intersect(reporter.GetUnavailable(local.Key.Model).Slices);

    private void ReportLost(LocalModelKey key, IEnumerable<int> lost)
    {
        var slices = SliceSet.Create(lost);
        if (slices.IsEmpty) return;
        reporter.Withdraw(key.Model, slices);
        store.Models.ForgetSlices(key, slices);
    }
}
