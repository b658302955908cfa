using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Handles disk read and write errors. The node first stops advertising data that may be lost. If the disk is broken,
/// its data is moved elsewhere. Errors that lose no data (volume full, write denied, out of file descriptors) only
/// delay new fetches.
/// </summary>
internal sealed partial class DiskErrorHandler(
    StoredSliceTracker tracker, ReplicaWarnings warnings, BenignFaultDetector benignFaults, DiskFaultRecorder faults,
    ModelTorrentManager torrents, DonationLedger ledger, Clock clock, ILogger<DiskErrorHandler> log)
{
    private const long FirstRestartMs = 5_000, MaxRestartMs = 300_000;

    /// <summary>Handles a read or write error that made the engine stop a torrent.</summary>
    public async Task OnFileErrorAsync(LocalReplica replica, TorrentFileError error, CancellationToken stopping)
    {
        var model = replica.Entry.Model;
        LogFileError(model, error.File, error.Message);
        var isDenied = Errno.Classify(error.Errno) == DiskError.AccessDenied;
        if (await benignFaults.IsBenignAsync(replica, error.File, isDenied, stopping)) return;
        var slices = SliceFileMapper.GetSlices(
            replica.Content.Metainfo, replica.Entry, error.File, replica.Folders[0].SaveFolder).ToList();
        var isTemporary = Errno.Classify(error.Errno) == DiskError.TooManyOpenFiles;
        var isWrite = error.NoSpace || isDenied;
        var before = replica.Held;
        if (!isTemporary && !isWrite)
            foreach (var slice in slices.Where(replica.Held.Contains))
                tracker.MarkSuspect(replica, slice, error.Message);
        if (isTemporary) warnings.SetTooManyOpenFiles($"{error.File}: {error.Message}");
        else faults.RecordFileError(replica, error, slices, isWrite);
        var stuck = slices.FindAll(
            slice => error.NoSpace && replica[slice] == SliceState.Fetching && replica.GetFolder(slice).IsOnPool);
        foreach (var slice in replica.Slices) slice.IsRepairing = false;
        foreach (var slice in replica.Wanted) replica.CancelFetch(slice);
        // On a full volume the engine goes on serving, and the next fetch restarts it.
        replica.RestartAtMs = error.NoSpace ? long.MaxValue
            : clock.Now.MonotonicMs + Backoff.Compute(FirstRestartMs, replica.FileErrors++, MaxRestartMs);
        replica.NeedsRestart = replica.Held.Count < before.Count;
        // A move between donated folders writes without the engine.
        if (stuck.Count == 0 || !replica.Moving.IsEmpty) return;
        replica.NeedsRestart = true;
        await torrents.ReloadAsync(replica, () => MoveOffFullDiskAsync(replica, stuck, stopping), stopping);
    }

    private async Task MoveOffFullDiskAsync(LocalReplica replica, List<int> slices, CancellationToken stopping)
    {
        foreach (var group in slices.GroupBy(replica.GetFolder))
        {
            var (folder, model) = (group.Key, replica.GetSnapshot(group.Key));
            var ranges = group.SelectMany(slice => ModelFolderInspector.ListRanges(model, slice));
            var scratch = DonationStructure.GetScratchPath(folder.SaveFolder);
            foreach (var path in ranges.Select(range => range.Path).Distinct())
                if (ledger.GetStatus(folder.Donation!.Value) is { } status)
                    await PoolFileMover.TryMoveAsync(status, path, scratch, stopping);
        }
    }

    /// <summary>Handles a failure to flush a slice whose pieces are all verified.</summary>
    public async Task OnFlushFailedAsync(LocalReplica replica, int slice, Exception problem, CancellationToken stopping)
    {
        LogFlushFailed(replica.Entry.Model, slice, problem.Message);
        // The kernel discards data that it failed to flush, and the next flush succeeds. Only reading the disk shows
        // what was written, so the slice is scanned before it is fetched again.
        replica.SetState(slice, SliceState.Missing);
        if (replica.InPlace || !await benignFaults.IsBenignAsync(replica, file: null, mayBeDenied: false, stopping))
            faults.RecordFailedFlush(replica, replica.Slices[slice], problem);
    }

    /// <summary>Marks a local slice for re-verification after it failed a peer's audit.</summary>
    public async Task OnAuditFailedAsync(LocalReplica replica, int slice, CancellationToken stopping)
    {
        // A read also fails while the model is being reloaded.
        if (!replica.IsLoaded || replica[slice] != SliceState.Held
            || await benignFaults.IsBenignAsync(replica, file: null, mayBeDenied: true, stopping)) return;
        tracker.MarkSuspect(replica, slice, "it failed another node's check");
        faults.RecordFailedAudit(replica.GetFolder(slice));
    }

    [LoggerMessage(2011, LogLevel.Error, "{Model}: {File}: {Message}")]
    private partial void LogFileError(string model, string file, string message);

    [LoggerMessage(2012, LogLevel.Error, "{Model}: slice {Slice} cannot be flushed to disk: {Problem}")]
    private partial void LogFlushFailed(string model, int slice, string problem);
}
