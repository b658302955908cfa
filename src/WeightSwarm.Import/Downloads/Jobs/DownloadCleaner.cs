using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// Deletes the folders of downloads that have ended. A deletion on a hung disk is stored, and retried until the disk
/// responds, also after a restart. Thread-safe.
/// </summary>
public sealed partial class DownloadCleaner(
    DonationLedger ledger, NodeStore store, IReplicaOperations operations, Clock clock, ILogger<DownloadCleaner> log)
    : PeriodicLoop(clock)
{
    // Held during a postponed deletion, so that no new download starts in its folder.
    private readonly Lock _lock = new();
    private readonly WakeSignal _postponed = new();

    /// <inheritdoc/>
    protected override long IntervalMs => 2_000;

    private ImmutableList<PostponedDeletion> Postponed
    {
        get => store.Values.PostponedDeletions.Get() ?? [];
        set => store.Values.PostponedDeletions.Save(value.IsEmpty ? null : value);
    }

    /// <summary>Deletes what is left in a job's folders, and measures their donated folders again.</summary>
    internal async Task DiscardAsync(StoredDownloadJob job)
    {
        foreach (var donation in await Task.Run(() => DeleteFolders(job)))
            await ledger.RecountAsync(donation, CancellationToken.None);
    }

    /// <summary>
    /// Has the erasure gate delete a stopped download's complete weight files, as far as stored models have them too.
    /// Returns whether none is left; false if a disk is unavailable.
    /// </summary>
    internal async Task<bool> TryDropWeightsAsync(StoredDownloadJob job, CancellationToken cancellation)
    {
        if (ledger.GetDownloadStatus(job.Donation) is not { IsWritable: true } status) return false;
        var (folder, areAllGone) = (job.GetDownloadFolder(status.Donation.Path), true);
        try
        {
            foreach (var file in folder.ListCompleteWeights())
                if (!await operations.DropDownloadedFileAsync(folder.Locate(file.Path), file.Sha256, cancellation))
                    areAllGone = false;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogNotDeleted(folder.Path, e.Message);
            return false;
        }
        await ledger.RecountAsync(job.Donation, cancellation);
        if (!areAllGone) LogKept(folder.Files);
        return areAllGone;
    }

    /// <summary>Cancels the postponed deletions of the folders that a new job will use.</summary>
    internal void Keep(StoredDownloadJob job)
    {
        var name = GetFolderName(job);
        if (!Postponed.Exists(deletion => deletion.Folder == name)) return;
        lock (_lock) Postponed = Postponed.RemoveAll(deletion => deletion.Folder == name);
    }

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        foreach (var deletion in Postponed)
            if (await Task.Run(() => Retry(deletion), stopping).WaitAsync(stopping))
                await ledger.RecountAsync(deletion.Donation, stopping);
    }

    /// <inheritdoc/>
    protected override Task WaitAsync(CancellationToken stopping) =>
        Postponed.IsEmpty ? _postponed.WaitAsync(stopping) : base.WaitAsync(stopping);

    private static string GetFolderName(StoredDownloadJob job) => Path.GetFileName(job.GetDownloadFolder("/").Path);

    /// <summary>Deletes a job's download folders, and returns the donated folders that had one.</summary>
    internal List<Guid> DeleteFolders(StoredDownloadJob job)
    {
        if (!job.HasFolder) return [];
        List<Guid> used = [];
        foreach (var status in ledger.GetStatus().Add(ledger.StateDownloads))
        {
            var (donation, folder) = (status.Donation, job.GetDownloadFolder(status.Donation.Path));
            try
            {
                if (donation.Disk.IsHung) throw new VolumeNotRespondingException(donation.Disk);
                if (!status.IsWritable || !DiskFiles.FolderExists(folder.Path)) continue;
                used.Add(donation.Id);
                folder.Delete();
            }
            catch (VolumeNotRespondingException)
            {
                var deletion = new PostponedDeletion(donation.Id, GetFolderName(job));
                lock (_lock) Postponed = Postponed.Remove(deletion).Add(deletion);
                _postponed.Set();
            }
        }
        return used;
    }

    /// <summary>Carries out a postponed deletion if its disk is available. Returns whether it has ended.</summary>
    private bool Retry(PostponedDeletion deletion)
    {
        var status = ledger.GetStatus(deletion.Donation);
        if (status is { IsWritable: false }) return false;
        lock (_lock)
        {
            if (!Postponed.Contains(deletion)) return false;
            try
            {
                // A folder that is no longer donated is left alone.
                if (status is not null)
                {
                    var models = DonationStructure.GetModelsFolder(status.Donation.Path);
                    new ModelDownloadFolder(Path.Combine(models, deletion.Folder)).Delete();
                }
            }
            catch (VolumeNotRespondingException)
            {
                return false;
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                LogNotDeleted(deletion.Folder, e.Message);
            }
            Postponed = Postponed.Remove(deletion);
            return true;
        }
    }

    [LoggerMessage(2309, LogLevel.Information,
        "Keeping the superseded download in {Folder}: no stored model has its weights")]
    private partial void LogKept(string folder);

    [LoggerMessage(2308, LogLevel.Warning, "The download in {Folder} cannot be deleted: {Problem}")]
    private partial void LogNotDeleted(string folder, string problem);
}
