using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Handles disk read and write errors. The node first stops advertising data that may be lost. If the disk is broken,
/// its data is moved elsewhere. Errors that lose no data (volume full, write denied, out of file descriptors) only
/// delay new fetches.
/// </summary>
internal sealed partial class DiskErrorHandler(
    SwarmHandle swarm, DonationLedger ledger, DiskHealthMonitor disks, ReplicaWarnings warnings,
    StoredSliceTracker holdings, ModelTorrentManager torrents, SliceFetcher fetcher, InPlaceModelSeeder inPlace,
    DonatedVolumeMonitor volumes, DonatedReplicaLoader loader, Clock clock, ILogger<DiskErrorHandler> log)
{
    // Initial and maximum backoff after a failed write, in planning intervals.
    private const int InitialBackoffPlans = 5, MaxBackoffPlans = 30;
    private const long FirstRestartMs = 5_000, MaxRestartMs = 300_000;

    /// <summary>Handles a read or write error that made the engine stop a torrent.</summary>
    public async Task OnFileErrorAsync(LocalReplica replica, TorrentFileError error, CancellationToken stopping)
    {
        var model = replica.Entry.Model;
        LogFileError(model, error.File, error.Message);
        var isDenied = DiskErrorClassifier.IsAccessDenied(error.Errno);
        if (await volumes.HasDiskChangedAsync(replica, stopping)
            || await inPlace.IsCausedByOwnerAsync(replica, error.File, stopping)
            || isDenied && await loader.ReloadIfUnreadableAsync(replica, stopping)) return;
        var slices = SliceFileMapper.GetSlices(
            replica.Content.Metainfo, replica.Entry, error.File, replica.Folders[0].SaveFolder).ToList();
        var isTemporary = DiskErrorClassifier.IsOutOfDescriptors(error.Errno);
        var isWrite = error.NoSpace || isDenied;
        var before = replica.Held;
        if (!isTemporary && !isWrite)
            foreach (var slice in slices.Where(replica.Held.Contains))
                holdings.MarkSuspect(replica, slice, error.Message);
        if (isTemporary) warnings.SetTooManyOpenFiles($"{error.File}: {error.Message}");
        else await WarnAndBackOffAsync(replica, error, slices, isWrite, stopping);
        replica.ConvertRepairsToFetches();
        await fetcher.CancelAllAsync(replica, stopping);
        // On a full volume the engine goes on serving, and the next fetch restarts it.
        replica.RestartAtMs = error.NoSpace ? long.MaxValue
            : clock.Now.MonotonicMs + Backoff.Compute(FirstRestartMs, replica.FileErrors++, MaxRestartMs);
        if (replica.Held.Count < before.Count) await torrents.RestartAsync(replica, stopping);
    }

    /// <summary>Handles a failure to flush a slice whose pieces are all verified.</summary>
    public async Task OnFlushFailedAsync(LocalReplica replica, int slice, Exception problem, CancellationToken stopping)
    {
        LogFlushFailed(replica.Entry.Model, slice, problem.Message);
        // The kernel discards data that it failed to flush, and the next flush succeeds. Only reading the disk shows
        // what was written, so the slice is scanned before it is fetched again.
        replica.SetState(slice, SliceState.Missing);
        holdings.EndReservation(replica, slice);
        if (!await volumes.HasDiskChangedAsync(replica, stopping))
        {
            var folder = replica.GetFolder(slice);
            warnings.SetFileError(
                folder.SaveFolder, $"{replica.Entry.Model}: part {slice} cannot be written to disk", problem);
            var isDiskError = problem is IOException io && DiskErrorClassifier.IsDiskError(io);
            if (!DiskErrorClassifier.IsOutOfDescriptors(problem))
                await BackOffAsync(folder, isDiskError, problem.Message, stopping);
        }
        holdings.PublishFailed(replica.Entry.ModelId, slice);
    }

    /// <summary>Returns the folders where a file error may have occurred; the engine does not report which.</summary>
    private static List<ReplicaFolder> FindSuspectFolders(LocalReplica replica, List<int> slices, bool isWrite)
    {
        var used = slices.Where(slice => isWrite
            ? replica[slice] is SliceState.Fetching or SliceState.Flushing : replica[slice] != SliceState.Missing);
        return [.. used.Select(replica.GetFolder).Distinct().DefaultIfEmpty(replica.Folders[0])];
    }

    private async Task WarnAndBackOffAsync(
        LocalReplica replica, TorrentFileError error, List<int> slices, bool isWrite, CancellationToken stopping)
    {
        var folders = FindSuspectFolders(replica, slices, isWrite);
        // A file that was deleted or truncated says nothing about writes, and its repair needs them.
        var isBadFile = !isWrite && !error.IsDiskError && slices.Count > 0
            && !slices.Exists(slice => replica[slice] is SliceState.Fetching or SliceState.Flushing);
        foreach (var folder in folders)
        {
            var file = error.File.Replace(replica.Folders[0].SaveFolder, folder.SaveFolder, StringComparison.Ordinal);
            if (error.NoSpace && folder.Donation is { } full)
                warnings.Set(new ReplicaWarnings.DiskFullProblem(full),
                    $"{replica.Entry.Model}: no space left for {file}; downloads are paused until space is freed",
                    "Free some space on that volume, or delete files if it has run out of inodes: `df -h -i`");
            else
                warnings.SetFileError(
                    folder.SaveFolder, $"{replica.Entry.Model}: {file}", new IOException(error.Message, error.Errno),
                    file);
            if (isBadFile) continue;
            // With several candidates, verifying the suspect slices shows which disk is broken.
            await BackOffAsync(folder, error.IsDiskError && folders.Count == 1, $"{file}: {error.Message}", stopping);
        }
    }

    /// <summary>
    /// Pauses writes to the donated folder in which a write failed. If the disk is broken, the pause lasts until the
    /// owner donates the folder again.
    /// </summary>
    private async Task BackOffAsync(ReplicaFolder folder, bool isDiskError, string detail, CancellationToken stopping)
    {
        if (folder.Donation is not { } donation) return;
        var timings = swarm.Timings;
        if (isDiskError) disks.RecordDiskError(donation, detail);
        var plan = TimeSpan.FromMilliseconds(timings.PlanMs);
        ledger.OnWriteFailed(donation, plan * InitialBackoffPlans, plan * MaxBackoffPlans);
        holdings.PublishCapacity();
    }

    [LoggerMessage(2011, LogLevel.Error, "{Model}: {File}: {Message}")]
    private partial void LogFileError(string model, string file, string message);

    [LoggerMessage(2012, LogLevel.Error, "{Model}: slice {Slice} cannot be flushed to disk: {Problem}")]
    private partial void LogFlushFailed(string model, int slice, string problem);
}
