using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Attributes errors to a disk: warns the owner, pauses writes, and has the disk scrubbed or emptied.
/// </summary>
internal sealed class DiskFaultRecorder(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, DiskHealthMonitor disks, ReplicaWarnings warnings)
{
    // Initial and maximum backoff after a failed write, in planning intervals.
    private const int InitialBackoffPlans = 5, MaxBackoffPlans = 30;

    /// <summary>Records the engine's error in a file that overlaps <paramref name="slices"/>.</summary>
    public void RecordFileError(LocalReplica replica, TorrentFileError error, List<int> slices, bool isWrite)
    {
        var folders = FindSuspectFolders(replica, slices, isWrite);
        // A file that was deleted or truncated says nothing about writes, and its repair needs them.
        var isBadFile = !isWrite && !error.IsDiskError && slices.Count > 0
            && !slices.Exists(slice => replica[slice] is SliceState.Fetching or SliceState.Flushing);
        foreach (var folder in folders)
        {
            var file = error.File.Replace(replica.Folders[0].SaveFolder, folder.SaveFolder, StringComparison.Ordinal);
            if (error.NoSpace && folder.Donation is { } full)
                warnings.Set(new Diagnostic(
                    DiagnosticKinds.DiskFull, folder.Disk.Folder,
                    $"{replica.Entry.Model}: no space left for {file}; downloads are paused until space is freed",
                    "Free some space on that volume, or delete files if it has run out of inodes: `df -h -i`" +
                    (folder.IsOnPool ? ". Let the pool create files on any disk with a few GB free" : "")),
                    isResolved: () => ledger.GetStatus(full)?.Donation.Path != folder.Disk.Folder);
            else
                warnings.SetFileError(
                    folder.SaveFolder, $"{replica.Entry.Model}: {file}", new IOException(error.Message, error.Errno),
                    file, replica.InPlace);
            if (isBadFile) continue;
            // With several candidates, verifying the suspect slices shows which disk is broken.
            BackOff(folder, error.IsDiskError && folders.Count == 1, $"{file}: {error.Message}");
        }
    }

    public void RecordFailedFlush(LocalReplica replica, LocalSlice slice, Exception problem)
    {
        warnings.SetFileError(
            slice.Folder.SaveFolder, $"{replica.Entry.Model}: part {slice.Index} cannot be written to disk", problem,
            inPlace: replica.InPlace);
        if (Disk.Classify(problem) != DiskError.TooManyOpenFiles)
            BackOff(slice.Folder, Disk.Classify(problem) == DiskError.Failing, problem.Message);
    }

    /// <summary>Requests a scrub of a folder, because its other data may be damaged too.</summary>
    public void RecordFailedAudit(ReplicaFolder folder) => store.Scrubs.RequestReread(
        folder.Donation, folder.Key.Model, ScrubSchedule.GetSuspectPeriodMs(swarm.Timings.ScrubMs));

    public void RecordCorruption(LocalReplica replica, SliceVerificationResult finding)
    {
        if (!SharedFileCorruptionHandler.IsKnown(replica, finding))
            disks.RecordFinding(replica.GetSnapshot(replica.GetFolder(finding.Slice)), finding, swarm.Timings);
    }

    /// <summary>Returns the folders where a file error may have occurred; the engine does not report which.</summary>
    private static List<ReplicaFolder> FindSuspectFolders(LocalReplica replica, List<int> slices, bool isWrite)
    {
        var used = slices.Where(slice => isWrite
            ? replica[slice] is SliceState.Fetching or SliceState.Flushing : replica[slice] != SliceState.Missing);
        return [.. used.Select(replica.GetFolder).Distinct().DefaultIfEmpty(replica.Folders[0])];
    }

    /// <summary>
    /// Pauses writes to the donated folder in which a write failed. If the disk is broken, the pause lasts until the
    /// owner donates the folder again.
    /// </summary>
    private void BackOff(ReplicaFolder folder, bool isDiskError, string detail)
    {
        if (folder.Donation is not { } donation) return;
        if (isDiskError) disks.RecordDiskError(donation, detail);
        var plan = TimeSpan.FromMilliseconds(swarm.Timings.PlanMs);
        ledger.OnWriteFailed(donation, plan * InitialBackoffPlans, plan * MaxBackoffPlans);
    }
}
