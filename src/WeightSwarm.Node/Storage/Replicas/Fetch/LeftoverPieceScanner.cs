using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Scans a slice for pieces left by an earlier run before it is fetched. Pieces of incomplete slices are not recorded
/// anywhere, so this keeps a restart from losing verified pieces.
/// </summary>
internal sealed partial class LeftoverPieceScanner(
    Func<IScrubReader> readers, ReplicaWorkQueue queue, SharedFileCorruptionHandler shared,
    ILogger<LeftoverPieceScanner> log)
{
    /// <summary>Starts a background scan of the slices that are waiting for one, unless one is running.</summary>
    public void ScanPending(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.IsScanRunning || replica.Scanning.IsEmpty) return;
        replica.IsScanRunning = true;
        var job = ScanAsync(replica, stopping);
        foreach (var slice in replica.Scanning.Slices) replica.Slices[slice].Job = job;
        queue.Watch(replica.Entry.ModelId, job, findings => OnScannedAsync(replica, job, findings));
    }

    private async Task<List<SliceVerificationResult>> ScanAsync(LocalReplica replica, CancellationToken stopping)
    {
        var folders = replica.Scanning.Slices.GroupBy(replica.GetFolder)
            .Select(each => (Model: replica.GetSnapshot(each.Key), Slices: each)).ToList();
        var reader = readers();
        using var thread = new DiskReaderThread("look", idle: false);
        return await thread.RunAsync(() => folders
            .SelectMany(folder => folder.Slices.Select(slice => Scan(folder.Model, slice, reader, stopping))).ToList());
    }

    /// <summary>Finds the pieces of a slice that are not intact. Reads nothing if the slice has no data.</summary>
    internal static SliceVerificationResult Scan(
        StoredModel model, int slice, IScrubReader reader, CancellationToken stopping)
    {
        // A file gets its full size with its first piece, so the holes of each later slice would be read and hashed.
        if (IsEmpty(model, slice))
        {
            var (first, count) = model.Content.Entry.GetPieceRange(slice);
            var holes = Enumerable.Range(first, count).Select(piece => new BadPiece(
                piece, PieceFault.Hole, model.Files.GetFile(piece).Path, $"piece {piece} has no data"));
            return new SliceVerificationResult(model.Key, slice, [.. holes], IsComplete: true);
        }
        var verifier = SliceVerifier.Resume(model, slice, cursor: null, reader, nowMs: 0);
        while (!verifier.IsDone)
        {
            stopping.ThrowIfCancellationRequested();
            verifier.VerifyNextPiece();
        }
        return verifier.Finding;
    }

    private static bool IsEmpty(StoredModel model, int slice)
    {
        try
        {
            return model.Disk.Guard(() => ModelFolderInspector.CountDataBytes(model, slice)) == 0;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // Verifying the pieces classifies the error.
            return false;
        }
    }

    /// <summary>Marks the intact pieces as present, so that only the others are fetched.</summary>
    private Task OnScannedAsync(LocalReplica replica, Task job, List<SliceVerificationResult> findings)
    {
        replica.IsScanRunning = false;
        foreach (var finding in findings.Where(_ => replica.IsLoaded))
        {
            shared.OnCorruptionFound(replica, finding);
            // A slice cancelled during the scan may since have been deleted, even if it is wanted again.
            if (replica.Slices[finding.Slice].Job != job) continue;
            replica.SetState(finding.Slice, SliceState.Fetching);
            // After a failed flush, the engine may count pieces as present that never reached the disk.
            replica.NeedsReload |= finding.Bad.Any(bad => replica.Pieces.Has(bad.Piece));
            replica.Pieces.ApplySliceCheck(finding.Slice, finding.Bad.Select(bad => bad.Piece));
            var present = replica.Entry.GetPieceRange(finding.Slice).Count - finding.Bad.Length;
            if (present > 0) LogFound(replica.Entry.Model, finding.Slice, present);
            replica.NeedsReload |= present > 0;
        }
        return Task.CompletedTask;
    }

    [LoggerMessage(2094, LogLevel.Information,
        "{Model}: {Pieces} torrent pieces of slice {Slice} are already on disk from an earlier run")]
    private partial void LogFound(string model, int slice, int pieces);
}
