using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Handles disk errors. The node first stops advertising data that may be lost. On a full volume nothing is lost, but
/// new fetches back off; a broken disk's data is moved to other nodes.
/// </summary>
internal sealed partial class DiskErrorHandler(
    SwarmInbox inbox, DonationLedger ledger, DiskHealthMonitor disks, ReplicaWarnings warnings,
    StoredSliceTracker holdings,
    ModelTorrentManager torrents, SliceFetcher fetcher, InPlaceFileServer inPlace, DonatedVolumeMonitor volumes,
    ILogger<DiskErrorHandler> log)
{
    // Initial and maximum backoff after a failed write, in planning intervals.
    private const int InitialBackoffPlans = 5, MaxBackoffPlans = 30;

    private const string CheckDiskHint =
        "Other nodes will replace any lost data; check `sudo dmesg` for disk errors";

    /// <summary>Handles a read or write error that made the engine stop a torrent.</summary>
    public async Task OnFileErrorAsync(LocalReplica replica, TorrentFileError error, CancellationToken stopping)
    {
        var (model, problem) = (replica.Entry.Model, $"{error.File}: {error.Message}");
        LogFileError(model, error.File, error.Message);
        if (await volumes.IsAwayAsync(replica, stopping)
            || await inPlace.IsCausedByOwnerAsync(replica, error.File, stopping)) return;
        var before = replica.Held;
        // A full volume loses no held slices, and they are still served.
        if (!error.NoSpace) WithdrawFile(replica, error);
        if (error.NoSpace && replica.Donation is { } full)
            warnings.Set(new ReplicaWarnings.FullVolumeSubject(full),
                $"{model}: no space left for {error.File}; downloads are paused until space is freed",
                "Free some space on that volume, or delete files if it has run out of inodes: `df -h -i`");
        else warnings.Set(
            new ReplicaWarnings.ModelFilesSubject(replica.SaveFolder), $"{model}: {problem}", CheckDiskHint);
        await BackOffAsync(replica, error.IsDiskError, problem, stopping);
        replica.StopRepairs();
        await fetcher.CancelAllAsync(replica, stopping);
        replica.Stopped = true;
        if (error.NoSpace) return;
        if (replica.Held.IsEmpty && replica.Suspect.IsEmpty && replica.Trash.IsEmpty)
            await torrents.UnloadAsync(replica, stopping);
        else if (replica.Held.Count < before.Count) await torrents.RestartAsync(replica, stopping);
    }

    /// <summary>Handles a failure to flush a slice whose pieces are all verified.</summary>
    public async Task OnFlushFailedAsync(LocalReplica replica, int slice, Exception problem, CancellationToken stopping)
    {
        LogFlushFailed(replica.Entry.Model, slice, problem.Message);
        // The kernel discards data that it failed to flush, and the next flush succeeds. Only reading the disk shows
        // what was written, so the slice is scanned before it is fetched again.
        replica.SetState(slice, SliceState.Missing);
        holdings.EndReservation(replica, slice);
        if (!await volumes.IsAwayAsync(replica, stopping))
        {
            warnings.Set(new ReplicaWarnings.ModelFilesSubject(replica.SaveFolder),
                $"{replica.Entry.Model}: part {slice} cannot be written to disk: {problem.Message}", CheckDiskHint);
            var isDiskError = problem is IOException io && DiskErrorClassifier.IsDiskError(io);
            await BackOffAsync(replica, isDiskError, problem.Message, stopping);
        }
        holdings.PublishFailed(replica.Entry.ModelId, slice);
    }

    /// <summary>
    /// Stops advertising the slices that overlap a file until they are re-verified. The others are still served.
    /// </summary>
    private void WithdrawFile(LocalReplica replica, TorrentFileError error)
    {
        foreach (var slice in SliceFileMapper
            .GetSlices(replica.Content.Metainfo, replica.Entry, error.File, replica.SaveFolder))
            if (replica[slice] == SliceState.Held && !replica.InPlace)
                holdings.MarkSuspect(replica, slice, error.Message);
            else holdings.Withdraw(replica, slice, error.Message);
    }

    /// <summary>
    /// Pauses writes to the replica's donated folder. If the disk is broken, the pause lasts until the owner donates
    /// the folder again.
    /// </summary>
    private async Task BackOffAsync(LocalReplica replica, bool isDiskError, string detail, CancellationToken stopping)
    {
        if (replica.Donation is not { } donation) return;
        var timings = await inbox.QueryAsync(core => core?.Charter?.Policy.Timings, stopping) ?? Timings.Real;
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
