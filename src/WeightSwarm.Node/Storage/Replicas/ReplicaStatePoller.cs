using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Once a second, polls the replica state that raises no events: volumes, download origins, BitTorrent v1 torrents,
/// fetch progress, duplicate files and space to be freed.
/// </summary>
internal sealed class ReplicaStatePoller(
    SwarmInbox inbox, DonationLedger ledger, ReplicaTable table, StoredSliceTracker holdings,
    ModelTorrentManager torrents,
    V1TorrentSeeder v1Torrents, DonatedVolumeMonitor volumes, OriginFallbackManager origins, SliceTrashBin trash,
    DonatedSpaceReturnManager returns,
    FileDeduplicator merger, ReplicaReconciler reconciler, DeleteModelOperation deletion, UnrecordedSliceScanner strays,
    SliceImporter importer)
{
    // The network's timings as of the last release demand.
    private Timings? _timings;
    private bool _isClockSuspect;

    public async Task RunAsync(CancellationToken stopping)
    {
        await volumes.UpdateAsync(stopping);
        await deletion.UpdateAsync(stopping);
        await ReconcileAsync(stopping);
        await holdings.SettleReservationsAsync(stopping);
        await origins.PublishUsableAsync(stopping);
        foreach (var replica in table.Models.Values)
        {
            strays.Update(replica);
            importer.Update(replica, stopping);
            if (!replica.IsShared) continue;
            await v1Torrents.UpdateAsync(replica, stopping);
            holdings.PublishProgress(replica);
            // A repair may be waiting for a suspect slice that is cleared without a fetch.
            if (!replica.Repairing.IsEmpty) await torrents.PrioritiseAsync(replica, stopping);
            if (replica.Wanted.Count > 0) await torrents.ConnectAsync(replica, stopping);
            await origins.UpdateAsync(replica, stopping);
            await torrents.LiftBansAsync(replica, stopping);
        }
        merger.Update(stopping);
        await ReleaseAsync(stopping);
        holdings.PublishCapacity();
    }

    /// <summary>Updates the local replicas after the catalogue or a stored catalogue entry changes.</summary>
    public Task ReconcileAsync(CancellationToken stopping)
    {
        returns.MarkHandovers();
        return reconciler.RunAsync(stopping);
    }

    /// <summary>
    /// Cancels the handover of this node's replicas, and returns the number of slices restored from the trash. Requests
    /// to free space are withdrawn first, or the swarm core would delete the slices again.
    /// </summary>
    public int EndDrain()
    {
        if (_timings is not null) returns.PublishDemands(ledger.GetStatus(), _timings, _isClockSuspect);
        return trash.RestoreDrained();
    }

    /// <summary>Requests free space, empties the trash, then removes folders that the owner took back.</summary>
    private async Task ReleaseAsync(CancellationToken stopping)
    {
        (var timings, _isClockSuspect) = await inbox.QueryAsync(
            core => (core is null ? Timings.Real : core.Charter?.Policy.Timings, core?.ClockSuspectReason is not null),
            stopping);
        // A joining node does not yet know which of its models the network lists.
        if (timings is null) return;
        _timings = timings;
        var donations = ledger.GetStatus();
        returns.PublishDemands(donations, timings, _isClockSuspect);
        await trash.UpdateAsync(donations, timings, stopping);
        await returns.FinishReturnAsync(donations, timings, stopping);
    }
}
