using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Checks the disks against the database on demand, without waiting for the periodic check. Waits until any data that
/// is missing from the database has been verified and recorded.
/// </summary>
internal sealed class ReplicaRescanRunner(
    ReplicaWorkQueue queue, DonationLedger ledger, ReplicaStatePoller poller, UnrecordedReplicaFinder finder,
    InPlaceModelSeeder inPlace, ReplicaTable table, LostDiskReporter lostDisks, Clock clock)
{
    // Each poll visits every model.
    private TimeSpan PollInterval => TimeSpan.FromMilliseconds(50 + table.Count / 2);

    /// <summary>Inspects one model's folders, or all if <paramref name="only"/> is null.</summary>
    public async Task InspectAsync(Hash256? only, CancellationToken cancellation)
    {
        foreach (var status in ledger.GetStatus()) await ledger.RecountAllAsync(status.Donation.Id, cancellation);
        await finder.SearchAsync(cancellation);
        await queue.InvokeAsync(stopping => StartAsync(only, stopping)).WaitAsync(cancellation);
        await WaitForScansAsync(only, cancellation);
    }

    /// <summary>Stops waiting for the files that a pool still lacks, where other nodes can replace them.</summary>
    public Task GiveUpPoolFilesAsync(Guid donation) => queue.InvokeAsync(async stopping =>
    {
        await poller.ReconcileAsync(stopping);
        foreach (var folder in table.UnavailableFolders.Where(each => each.Donation == donation).ToList())
            await lostDisks.GiveUpAsync(folder, stopping);
        return true;
    });

    /// <summary>Looks for model folders that the database lacks, and waits for all pending scans.</summary>
    public async Task FindUnrecordedAsync(CancellationToken cancellation)
    {
        await finder.SearchAsync(cancellation);
        await WaitForScansAsync(only: null, cancellation);
    }

    private async Task WaitForScansAsync(Hash256? only, CancellationToken cancellation)
    {
        while (await queue
            .InvokeAsync(stopping => Task.FromResult(poller.ContinueScans(only, stopping) || inPlace.IsVerifying(only)))
            .WaitAsync(cancellation))
            await Task.Delay(PollInterval, clock.Time, cancellation);
    }

    private async Task<bool> StartAsync(Hash256? only, CancellationToken stopping)
    {
        await poller.ReconcileAsync(stopping);
        await inPlace.RecheckAsync(only, stopping);
        poller.RequestScans(only);
        return true;
    }
}
