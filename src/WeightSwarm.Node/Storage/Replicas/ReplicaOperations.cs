using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// What other projects may ask of the storage layer, besides the single requests of <see cref="ReplicaWorkQueue"/>.
/// Thread-safe, but not for the replica loop, which the asynchronous operations wait for.
/// </summary>
public interface IReplicaOperations
{
    /// <summary>
    /// Runs <see cref="DonationLedger.Donate"/> on the replica loop, so that nothing uses the folder's database rows
    /// while they are moved or deleted. Earlier requests to shrink a folder are processed first.
    /// </summary>
    Task<DonateResult> ChangeDonationAsync(long bytes, string? path, long? deadlineMs);

    /// <inheritdoc cref="DownloadedModelImporter.ImportAsync"/>
    Task ImportAsync(ModelContent content, Guid donation, string folder, CancellationToken cancellation);

    /// <inheritdoc cref="DownloadedModelImporter.FreeStrayDataAsync"/>
    Task FreeStrayDataAsync(Hash256 model);

    /// <inheritdoc cref="IdenticalFileFinder.GetHeldFiles"/>
    ILookup<string, string> GetHeldFiles(Guid donation);

    /// <inheritdoc cref="ReplicaRescanRunner.InspectAsync"/>
    Task InspectAsync(Hash256? only, CancellationToken cancellation);
}

internal sealed class ReplicaOperations(
    ReplicaWorkQueue queue, DonationLedger ledger, ReplicaStatePoller poller, OwnerDeadlines deadlines,
    DownloadedModelImporter importer, IdenticalFileFinder identical, ReplicaRescanRunner rescans) : IReplicaOperations
{
    public Task<DonateResult> ChangeDonationAsync(long bytes, string? path, long? deadlineMs) =>
        queue.InvokeAsync(async stopping =>
        {
            await poller.ReconcileAsync(stopping);
            // A failure belongs to the request, and must not stop the loop.
            var change = Task.Run(() => ledger.Donate(bytes, path, deadlineMs), CancellationToken.None);
            await Task.WhenAny(change);
            if (deadlineMs is not null && change.IsCompletedSuccessfully
                && await change is { Outcome: DonateOutcome.QuotaChanged, Donation.Id: var id })
                deadlines.CoverFetches(id);
            await poller.ReconcileAsync(stopping);
            // The reply lists what has to be handed over.
            poller.PublishDemands();
            return change;
        }).Unwrap();

    public Task ImportAsync(ModelContent content, Guid donation, string folder, CancellationToken cancellation) =>
        importer.ImportAsync(content, donation, folder, cancellation);

    public Task FreeStrayDataAsync(Hash256 model) => importer.FreeStrayDataAsync(model);

    public ILookup<string, string> GetHeldFiles(Guid donation) => identical.GetHeldFiles(donation);

    public Task InspectAsync(Hash256? only, CancellationToken cancellation) => rescans.InspectAsync(only, cancellation);
}
