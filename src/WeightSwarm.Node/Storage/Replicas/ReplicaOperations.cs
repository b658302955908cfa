using WeightSwarm.Core.Content.Models;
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

    /// <summary>Stores a drain through <paramref name="save"/>, and previews its deadline before it applies.</summary>
    Task SetDrainDeadlineAsync(Action save);

    /// <summary>Lets the running handovers of some models leave one copy.</summary>
    Task LeaveOneCopyAsync(IReadOnlyList<Hash256> models);

    /// <inheritdoc cref="DonatedSpaceReclaimer.DeadlinePreview"/>
    ImmutableArray<string> DeadlinePreview { get; }

    /// <inheritdoc cref="DonatedSpaceReclaimer.Handovers"/>
    ImmutableArray<(string Folder, Hash256 Model, int Slice)> Handovers { get; }

    /// <summary>Works out what a deadline for the running handovers of some donated folders would erase.</summary>
    Task<DeadlineEffects> PreviewDeadlineAsync(IReadOnlyList<string> folders);

    /// <inheritdoc cref="ErasureGate.DropDownloadedFileAsync"/>
    Task<bool> DropDownloadedFileAsync(string path, string sha256, CancellationToken cancellation);

    /// <inheritdoc cref="DownloadedModelImporter.ImportAsync"/>
    Task ImportAsync(
        ModelContent content, Guid donation, string folder, SliceSet slices, CancellationToken cancellation);

    /// <inheritdoc cref="ReplacedTrashCleaner.FreeSpaceAsync"/>
    Task<bool> FreeSpaceAsync(Guid donation, long bytes);

    /// <inheritdoc cref="IdenticalFileFinder.GetHeldFiles"/>
    ILookup<string, string> GetHeldFiles(Guid donation);

    /// <inheritdoc cref="ReplicaRescanRunner.InspectAsync"/>
    Task InspectAsync(Hash256? only, CancellationToken cancellation);

    /// <inheritdoc cref="ReplicaRescanRunner.GiveUpPoolFilesAsync"/>
    Task GiveUpPoolFilesAsync(Guid donation);
}

internal sealed class ReplicaOperations(
    ReplicaWorkQueue queue, DonationLedger ledger, ReplicaStatePoller poller, OwnerDeadlines deadlines,
    DownloadedModelImporter importer, IdenticalFileFinder identical, ReplicaRescanRunner rescans,
    DonatedSpaceReclaimer reclaimer, ErasureGate gate, ReplacedTrashCleaner trash, SliceFetcher fetcher,
    CapacityReporter capacity, UnfinishedSliceCleaner unfinished, OneCopyConsents consents) : IReplicaOperations
{
    public ImmutableArray<string> DeadlinePreview => reclaimer.DeadlinePreview;

    public ImmutableArray<(string Folder, Hash256 Model, int Slice)> Handovers => reclaimer.Handovers;

    public Task<DeadlineEffects> PreviewDeadlineAsync(IReadOnlyList<string> folders) =>
        queue.InvokeAsync(async stopping =>
        {
            await poller.ReconcileAsync(stopping);
            await RecountAsync(stopping);
            return await reclaimer.PreviewDeadlineAsync(folders, stopping);
        });

    public Task<DonateResult> ChangeDonationAsync(long bytes, string? path, long? deadlineMs) =>
        queue.InvokeAsync(async stopping =>
        {
            await poller.ReconcileAsync(stopping);
            if (deadlineMs is not null) await RecountAsync(stopping);
            // A failure belongs to the request, and must not stop the loop.
            var change = Task.Run(() => ledger.Donate(bytes, path, deadlineMs), CancellationToken.None);
            await Task.WhenAny(change);
            var hasDeadline = deadlineMs is not null && change.IsCompletedSuccessfully && (await change).Accepted;
            if (hasDeadline && await change is { Outcome: DonateOutcome.QuotaChanged, Donation.Id: var id })
                deadlines.CoverFetches(id);
            if (change.IsCompletedSuccessfully && await change is { Accepted: true, Donation: { } changed }
                && ledger.GetStatus(changed.Id) is { } status) fetcher.CancelIfTooSmall(status);
            await poller.ReconcileAsync(stopping);
            await capacity.SettleReservationsAsync(stopping);
            await unfinished.UpdateAsync(ledger.GetStatus(), stopping);
            // The reply lists what has to be handed over.
            await reclaimer.PublishDemandsAsync(hasDeadline, stopping);
            return change;
        }).Unwrap();

    public Task SetDrainDeadlineAsync(Action save) => queue.InvokeAsync(async stopping =>
    {
        await poller.ReconcileAsync(stopping);
        save();
        await reclaimer.PublishDemandsAsync(isNewDeadline: true, stopping);
        return true;
    });

    public Task LeaveOneCopyAsync(IReadOnlyList<Hash256> models) => queue.InvokeAsync(async stopping =>
    {
        consents.Add(models);
        await reclaimer.PublishDemandsAsync(isNewDeadline: false, stopping);
        return true;
    });

    public Task<bool> DropDownloadedFileAsync(string path, string sha256, CancellationToken cancellation) =>
        gate.DropDownloadedFileAsync(path, sha256, cancellation);

    public Task ImportAsync(
        ModelContent content, Guid donation, string folder, SliceSet slices, CancellationToken cancellation) =>
        importer.ImportAsync(content, donation, folder, slices, cancellation);

    public Task<bool> FreeSpaceAsync(Guid donation, long bytes) =>
        queue.InvokeAsync(stopping => trash.FreeSpaceAsync(donation, bytes, stopping));

    public ILookup<string, string> GetHeldFiles(Guid donation) => identical.GetHeldFiles(donation);

    public Task InspectAsync(Hash256? only, CancellationToken cancellation) => rescans.InspectAsync(only, cancellation);

    public Task GiveUpPoolFilesAsync(Guid donation) => rescans.GiveUpPoolFilesAsync(donation);

    // The running total may count a fetch twice, and a deadline fixes the excess.
    private async Task RecountAsync(CancellationToken stopping)
    {
        foreach (var status in ledger.GetStatus()) await ledger.RecountAsync(status.Donation.Id, stopping);
    }
}
