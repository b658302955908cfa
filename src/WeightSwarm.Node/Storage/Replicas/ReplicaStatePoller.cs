using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The periodic work of <see cref="LocalReplicaEventLoop"/>. Once a second it checks the disks, updates web seeds and
/// v1 torrents, reports fetch progress, deduplicates files and frees space. <see cref="IdlePollThrottle"/> skips polls
/// on a large node, and <see cref="IdleStateLoop"/> slows all polls.
/// </summary>
internal sealed class ReplicaStatePoller(
    SwarmHandle swarm, DonationLedger ledger, ReplicaWorkQueue queue, ReplicaTable table, ReplicaWarnings warnings,
    CapacityReporter capacity, ReplicaSynchroniser synchroniser, DonatedVolumeMonitor volumes,
    LostDiskReporter lostDisks, DonatedSpaceReclaimer reclaimer, HandoverFinisher handovers,
    DonationCleaner cleaner, FileDeduplicator deduplicator, ReplicaReconciler reconciler,
    UnrecordedSliceScanner scanner, UncheckedSliceTracker checks, UnfinishedSliceCleaner unfinished, Clock clock)
{
    // Disk usage is measured again after this many planning intervals: hourly in production. With many models it is
    // daily, because their inodes are not all cached, and reading them would wake the disk.
    private const int PlansPerRecount = 60, PlansPerLargeRecount = 24 * 60, ManyModels = 100;

    private readonly IdlePollThrottle _throttle = new();
    private Task _clearing = Task.CompletedTask;
    private long _plannedAtMs = clock.Now.MonotonicMs, _plans;

    public void OnActivity()
    {
        _throttle.OnActivity();
        clock.ReportActivity();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        if (_throttle.ShouldSkip(table.Models.Count, clock.IsIdle, ledger.GetStatus)) return;
        if (!clock.IsIdle && checks.Count > ManyModels
            && _throttle.ShouldShorten(Math.Max(table.Count, checks.Count), ledger.GetStatus))
        {
            if (await synchroniser.PollAsync(clock.Now.MonotonicMs, stopping)) OnActivity();
            return;
        }
        await ReconcileAsync(stopping);
        await cleaner.UpdateAsync(stopping);
        await capacity.SettleReservationsAsync(stopping);
        if (await synchroniser.PollAsync(clock.Now.MonotonicMs, stopping)) OnActivity();
        // Freeing space may take long.
        await synchroniser.SyncAsync(stopping);
        // A search visits every file, and during a long check each poll would have a reason for one.
        var isPlanDue = clock.Now.MonotonicMs - _plannedAtMs >= swarm.Timings.PlanMs;
        deduplicator.Update(maySearch: checks.Count <= ManyModels || isPlanDue, stopping);
        await FreeSpaceAsync(stopping);
        // Off the loop, because a check may touch a disk that hangs.
        if (_clearing.IsCompleted && warnings.All.Count > 0) _clearing = Task.Run(warnings.ClearResolved, stopping);
        capacity.Report();
    }

    /// <summary>
    /// Loads, reloads or unloads models to match the disks and the catalogue, and starts any due scans.
    /// </summary>
    public async Task ReconcileAsync(CancellationToken stopping)
    {
        var donations = await volumes.UpdateAsync(stopping);
        handovers.MarkHandovers();
        await reconciler.RunAsync(stopping);
        foreach (var replica in table.Models.Values) Scan(replica, stopping);
        await checks.UpdateAsync(donations, stopping);
        scanner.ContinueReading(stopping);
    }

    /// <summary>Requests a scan of one model's folders (null: all), even if their files seem unchanged.</summary>
    public void RequestScans(Hash256? only)
    {
        foreach (var (_, folder) in ListFolders(only)) folder.Scan.IsRequested = true;
    }

    /// <summary>Starts the requested scans of one model (null: all). Returns whether any work remains.</summary>
    public bool ContinueScans(Hash256? only, CancellationToken stopping)
    {
        // A model that is being moved is scanned after the move.
        var waiting = ListFolders(only).FindAll(each => each.Replica.Moving.IsEmpty);
        foreach (var (replica, _) in waiting.Where(each => each.Folder.Scan.IsRequested)) Scan(replica, stopping);
        scanner.ContinueReading(stopping);
        // Slices that were found on disk are flushed without a space reservation.
        return waiting.Exists(
            each => each.Folder.Scan.IsPending || !each.Replica.Flushing.Except(each.Replica.Reserved).IsEmpty);
    }

    private async Task FreeSpaceAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        var timings = snapshot is null ? TimingProfile.Real : snapshot.Charter?.Policy.Timings;
        // A joining node does not yet know which of its models the network lists.
        if (timings is null) return;
        var donations = ledger.GetStatus();
        if (await unfinished.UpdateAsync(donations, stopping)) donations = ledger.GetStatus();
        await reclaimer.UpdateAsync(donations, timings, snapshot, stopping);
        await handovers.FinishReturnAsync(donations, timings, stopping);
        foreach (var status in donations.Where(status => status.NeedsRecount))
            await ledger.RecountAsync(status.Donation.Id, stopping);
        lostDisks.ReportDeleted(donations);
        if (clock.Now.MonotonicMs - _plannedAtMs < timings.PlanMs) return;
        _plannedAtMs = clock.Now.MonotonicMs;
        await lostDisks.UpdateAsync(donations, timings, stopping);
        if (++_plans % (table.Models.Count > ManyModels ? PlansPerLargeRecount : PlansPerRecount) == 0)
            queue.Watch(RecountAsync(donations));
    }

    private async Task RecountAsync(IEnumerable<DonationStatus> donations)
    {
        foreach (var status in donations) await ledger.RecountAllAsync(status.Donation.Id, CancellationToken.None);
    }

    /// <summary>Starts any due scans of a model's folders for slices that the database does not list.</summary>
    private void Scan(LocalReplica replica, CancellationToken stopping) =>
        scanner.Update(replica, swarm.Timings.PlanMs, clock.Now.MonotonicMs, stopping);

    private List<(LocalReplica Replica, ReplicaFolder Folder)> ListFolders(Hash256? only) =>
        table.FindFolders((_, folder) => only is null || folder.Key.Model == only);
}
