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
/// Polls, once a second, the state that raises no events: volumes, origins, v1 torrents, progress, duplicate files and
/// pending releases.
/// </summary>
internal sealed class CustodyUpdate(
    SwarmInbox inbox, DonationLedger ledger, CustodyTable table, HoldingBook holdings, ModelTorrents torrents,
    TwinTorrents twins, DonationVolumes volumes, OriginFeeds origins, TrashBin trash, DonationReturns returns,
    FileMerger merger, CustodyReconciler reconciler, ModelDeletion deletion, StrayReader strays, SliceImporter importer)
{
    // The network's timings as of the last release demand.
    private Pace? _pace;
    private bool _isClockSuspect;

    /// <summary>Runs one pass.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await volumes.UpdateAsync(stopping);
        await deletion.UpdateAsync(stopping);
        await ReconcileAsync(stopping);
        await holdings.CountEndedAsync(stopping);
        await origins.PublishUsableAsync(stopping);
        foreach (var custody in table.Models.Values)
        {
            strays.Update(custody);
            importer.Update(custody, stopping);
            if (!custody.IsShared) continue;
            await twins.UpdateAsync(custody, stopping);
            holdings.PublishProgress(custody);
            // A repair may be waiting for a suspect slice that is cleared without a fetch.
            if (!custody.Mending.IsEmpty) await torrents.PrioritiseAsync(custody, stopping);
            if (custody.Wanted.Count > 0) await torrents.ConnectAsync(custody, stopping);
            await origins.UpdateAsync(custody, stopping);
            await torrents.LiftBansAsync(custody, stopping);
        }
        merger.Update(stopping);
        await ReleaseAsync(stopping);
        holdings.PublishRoom();
    }

    /// <summary>Applies changes to the catalogue and the stored entries.</summary>
    public Task ReconcileAsync(CancellationToken stopping)
    {
        returns.MarkHandovers();
        return reconciler.RunAsync(stopping);
    }

    /// <summary>
    /// Cancels a drain and returns the number of slices restored. Demands are withdrawn first, or the core would
    /// release the slices again.
    /// </summary>
    public int EndDrain()
    {
        if (_pace is not null) returns.PublishDemands(ledger.Look(), _pace, _isClockSuspect);
        return trash.TakeBackDrained();
    }

    /// <summary>Publishes release demands, empties the trash, and then removes returned donations.</summary>
    private async Task ReleaseAsync(CancellationToken stopping)
    {
        (var pace, _isClockSuspect) = await inbox.AskAsync(
            core => (core is null ? Pace.Real : core.Charter?.Policy.Pace, core?.WhyClockSuspect is not null),
            stopping);
        // A joining node does not yet know which of its models the network lists.
        if (pace is null) return;
        _pace = pace;
        var donations = ledger.Look();
        returns.PublishDemands(donations, pace, _isClockSuspect);
        await trash.UpdateAsync(donations, pace, stopping);
        await returns.EndAsync(donations, pace, stopping);
    }
}
