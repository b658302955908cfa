using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Checks the disks against the database on demand, without waiting for the periodic check. Waits until any data that
/// is missing from the database has been verified and recorded.
/// </summary>
internal sealed class ReplicaRescanRunner(
    ReplicaWorkQueue queue, ReplicaTable table, NodeStore store, DonationLedger ledger, ReplicaStatePoller poller,
    UnrecordedReplicaFinder finder, InPlaceModelSeeder inPlace, ChangedFileVerifier changedFiles, Clock clock)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Inspects one model's folders, or all if <paramref name="only"/> is null.</summary>
    public async Task InspectAsync(Hash256? only, CancellationToken cancellation)
    {
        foreach (var status in ledger.GetStatus()) await ledger.RecountAsync(status.Donation.Id, cancellation);
        await finder.SearchAsync(cancellation);
        await queue.InvokeAsync(stopping => StartAsync(only, stopping)).WaitAsync(cancellation);
        await WaitForScansAsync(only, cancellation);
    }

    /// <summary>Looks for model folders that the database lacks, and waits for all pending scans.</summary>
    public async Task FindUnrecordedAsync(CancellationToken cancellation)
    {
        await finder.SearchAsync(cancellation);
        await WaitForScansAsync(only: null, cancellation);
    }

    private async Task WaitForScansAsync(Hash256? only, CancellationToken cancellation)
    {
        while (await queue.InvokeAsync(stopping => Task.FromResult(ContinueScans(only, stopping)))
            .WaitAsync(cancellation))
            await Task.Delay(_pollInterval, clock.Time, cancellation);
    }

    private async Task<bool> StartAsync(Hash256? only, CancellationToken stopping)
    {
        await poller.ReconcileAsync(stopping);
        foreach (var local in store.Models.List().Where(local => local.InPlace && Includes(only, local.Key)))
            await inPlace.RecheckAsync(local.Key, stopping);
        foreach (var (_, folder) in table.ListFolders().Where(each => Includes(only, each.Folder.Key)))
            folder.Scan.IsRequested = true;
        return true;
    }

    /// <summary>
    /// Starts the scans that <see cref="FolderScanState.IsRequested"/> asks for, of one model or (null) all. Returns
    /// whether any work remains.
    /// </summary>
    private bool ContinueScans(Hash256? only, CancellationToken stopping)
    {
        var folders = table.ListFolders().Where(each => Includes(only, each.Folder.Key)).ToList();
        // A model that is being moved is scanned after the move.
        var waiting = folders.Where(each => each.Replica.Moving.IsEmpty).ToList();
        foreach (var (replica, _) in waiting.Where(each => each.Folder.Scan.IsRequested))
            poller.Scan(replica, stopping);
        return changedFiles.IsRunning(only) || waiting.Exists(each => each.Folder.Scan.IsPending
            // Slices that were found on disk are flushed without a space reservation.
            || each.Replica.Flushing.Slices.Any(slice => !each.Replica.Reserved.ContainsKey(slice)));
    }

    private static bool Includes(Hash256? only, LocalModelKey key) => only is null || key.Model == only;
}
