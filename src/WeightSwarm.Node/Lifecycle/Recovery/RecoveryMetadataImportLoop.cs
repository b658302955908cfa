using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Runs <see cref="RecoveryMetadataImporter"/> on each donated folder: at startup, and when it is donated or its disk
/// returns. Each poll also shows other daemons that the folders are in use
/// (<see cref="DonationInUseCheck"/>), even while <c>LocalReplicaEventLoop</c> is busy.
/// </summary>
internal sealed partial class RecoveryMetadataImportLoop(
    RecoveryMetadataImporter importer, RecoveryMetadataWriter writer, DonationLedger ledger,
    IReadOnlyReplicaTable table, UncheckedSliceTracker checks,
    NodeStore store, Clock clock, ILogger<RecoveryMetadataImportLoop> log) : PeriodicLoop(clock)
{
    private const long RetryMs = 600_000;

    // Monotonic time of the next import, for each available donated folder.
    private readonly Dictionary<Guid, long> _dueMs = [];

    protected override long IntervalMs => 2000;

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        var present = ledger.GetStatus().Where(s => s.State != DonationState.Away).Select(s => s.Donation)
            .ToList();
        foreach (var gone in _dueMs.Keys.Except(present.Select(d => d.Id)).ToList()) _dueMs.Remove(gone);
        foreach (var donation in present)
            if (_dueMs.GetValueOrDefault(donation.Id, long.MinValue) <= Clock.Now.MonotonicMs)
                _dueMs[donation.Id] =
                    TryImport(donation, stopping) ? long.MaxValue : Clock.Now.MonotonicMs + RetryMs;
        if (!checks.Imported.SetEquals(_dueMs.Keys)) checks.Imported = [.. _dueMs.Keys];
        return Task.CompletedTask;
    }

    private bool TryImport(Donation donation, CancellationToken stopping)
    {
        store.Content.Fallback?.Retry(hash: null);
        try
        {
            donation.Disk.Run(() =>
            {
                importer.Import(donation.Path, stopping);
                if (ledger.GetStatus(donation.Id) is { IsWritable: true }) BackfillSpareFolders(donation);
            }, Disk.NoLimit);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailed(donation.Path, e.Message);
            return false;
        }
    }

    // RecoveryMetadataUpdateLoop covers only the folders that each model is served from.
    private void BackfillSpareFolders(Donation donation)
    {
        foreach (var (id, folder) in DonationStructure.ListModels(donation.Path))
            if (table.Find(id) is { } served && table.FindFolder(new LocalModelKey(id, folder)) is null
                && new RecoverableModel(id, [folder]).Load().Content is null)
                writer.Write(served.Content, donation.Id, folder, signed: null);
    }

    [LoggerMessage(2851, LogLevel.Warning, "Cannot import the model metadata in {Donation}; will retry: {Problem}")]
    private partial void LogFailed(string donation, string problem);
}
