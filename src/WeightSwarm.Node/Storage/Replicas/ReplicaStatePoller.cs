using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The periodic work of <see cref="LocalReplicaEventLoop"/>. Once a second it checks the disks, updates web seeds and
/// v1 torrents, reports fetch progress, deduplicates files and frees space. <see cref="IdlePollThrottle"/> skips polls
/// on a large, idle node.
/// </summary>
internal sealed class ReplicaStatePoller(
    SwarmHandle swarm, DonationLedger ledger, ReplicaWorkQueue queue, ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents, V1TorrentSeeder v1Torrents,
    DonatedVolumeMonitor volumes, LostDiskReporter lostDisks, WebSeedFallbackManager origins, SliceTrashBin trash,
    SliceMover mover, DonatedSpaceReclaimer reclaimer, FileDeduplicator deduplicator, ReplicaReconciler reconciler,
    DeleteModelOperation deletion, StopSharingModelOperation unsharing, UnrecordedSliceScanner scanner, Clock clock)
{
    // Disk usage is measured again after this many planning intervals: hourly in production. With many models it is
    // daily, because their inodes are not all cached, and reading them would wake the disk.
    private const int PlansPerRecount = 60, PlansPerLargeRecount = 24 * 60, ManyModels = 100;

    private readonly IdlePollThrottle _throttle = new();
    // The network's timings as of the last poll.
    private TimingProfile? _timings;
    private bool _isClockSuspect;
    private Task _clearing = Task.CompletedTask;
    private long _plannedAtMs = clock.Now.MonotonicMs, _plans;

    public void OnActivity() => _throttle.OnActivity();

    public async Task RunAsync(CancellationToken stopping)
    {
        foreach (var request in ledger.Cache.TakeRequests(ledger.GetStatus)) swarm.Post(request);
        if (_throttle.ShouldSkip(table.Models.Count, ledger.GetStatus)) return;
        await ReconcileAsync(stopping);
        await deletion.UpdateAsync(stopping);
        await unsharing.UpdateAsync(stopping);
        await holdings.SettleReservationsAsync(stopping);
        await origins.PublishUsableAsync(stopping);
        foreach (var replica in table.Models.Values)
        {
            if (clock.Now.MonotonicMs >= replica.RestartAtMs) await torrents.RestartAsync(replica, stopping);
            if (replica.IsSettled || !table.IsCurrent(replica) || !replica.IsShared) continue;
            _throttle.OnActivity();
            await v1Torrents.UpdateAsync(replica, stopping);
            await torrents.PublishProgressAsync(replica, stopping);
            // A repair may be waiting for a suspect slice that is cleared without a fetch.
            if (!replica.Repairing.IsEmpty) await torrents.PrioritiseAsync(replica, stopping);
            if (replica.Wanted.Count > 0) await torrents.ConnectAsync(replica, stopping);
            await origins.UpdateAsync(replica, stopping);
            await torrents.LiftBansAsync(replica, stopping);
        }
        deduplicator.Update(stopping);
        await FreeSpaceAsync(stopping);
        // Off the loop, because a check may touch a disk that hangs.
        if (_clearing.IsCompleted && warnings.All.Count > 0) _clearing = Task.Run(warnings.ClearResolved, stopping);
        holdings.PublishCapacity();
    }

    /// <summary>
    /// Loads, reloads or unloads models to match the disks and the catalogue, and starts any due scans.
    /// </summary>
    public async Task ReconcileAsync(CancellationToken stopping)
    {
        await volumes.UpdateAsync(stopping);
        reclaimer.MarkHandovers();
        await reconciler.RunAsync(stopping);
        foreach (var replica in table.Models.Values) Scan(replica, stopping);
    }

    /// <summary>Starts any due scans of a model's folders for slices that the database does not list.</summary>
    public void Scan(LocalReplica replica, CancellationToken stopping) =>
        scanner.Update(replica, (_timings ?? TimingProfile.Real).PlanMs, stopping);

    /// <summary>
    /// Restores the drained slices from the trash after a drain is cancelled, and returns their number. First withdraws
    /// the drain's requests to free space, or the slices would be deleted again.
    /// </summary>
    public int EndDrain()
    {
        PublishDemands();
        return trash.RestoreDrained();
    }

    /// <summary>Tells the planner how much space must be freed, without waiting for the next poll.</summary>
    public void PublishDemands()
    {
        if (_timings is not null) reclaimer.PublishDemands(ledger.GetStatus(), _timings, _isClockSuspect);
    }

    private async Task FreeSpaceAsync(CancellationToken stopping)
    {
        (var timings, _isClockSuspect) = await swarm.QueryAsync(
            core => (core is null ? TimingProfile.Real : core.Charter?.Policy.Timings,
                core?.ClockSuspectReason is not null),
            stopping);
        // A joining node does not yet know which of its models the network lists.
        if (timings is null) return;
        _timings = timings;
        var donations = ledger.GetStatus();
        await mover.UpdateAsync(reclaimer.PublishDemands(donations, timings, _isClockSuspect), stopping);
        await trash.UpdateAsync(
            donations.Where(d => reclaimer.IsMeasured(d) || d.VolumeFreeBytes < d.Donation.ReserveBytes), timings,
            stopping);
        await reclaimer.FinishReturnAsync(donations, timings, stopping);
        foreach (var status in donations.Where(status => status.NeedsRecount))
            await ledger.RecountAsync(status.Donation.Id, stopping);
        if (clock.Now.MonotonicMs - _plannedAtMs < timings.PlanMs) return;
        _plannedAtMs = clock.Now.MonotonicMs;
        await lostDisks.UpdateAsync(donations, timings, stopping);
        if (++_plans % (table.Models.Count > ManyModels ? PlansPerLargeRecount : PlansPerRecount) == 0)
            queue.RunInBackground(() => RecountAsync(donations));
    }

    private async Task<ReplicaWorkQueue.WorkItem?> RecountAsync(IEnumerable<DonatedFolderStatus> donations)
    {
        foreach (var status in donations) await ledger.RecountAsync(status.Donation.Id, CancellationToken.None);
        return null;
    }
}
