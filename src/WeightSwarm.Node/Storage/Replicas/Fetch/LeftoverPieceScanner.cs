using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Scans a slice for pieces left by an earlier run before it is fetched. Pieces of incomplete slices are not recorded
/// anywhere, so this keeps a restart from losing verified pieces.
/// </summary>
internal sealed partial class LeftoverPieceScanner(
    Func<IScrubReader> readers, ReplicaWorkQueue queue, Clock clock, ILogger<LeftoverPieceScanner> log)
{
    /// <summary>
    /// Starts a background search for pieces already on disk, in the model slices that are about to be fetched. Each
    /// model has one scan at a time; slices requested meanwhile go in the next. The findings are queued as
    /// <see cref="ReplicaWorkQueue.PiecesScanned"/>.
    /// </summary>
    public void ScanPending(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.BeingScanned is not null || replica.Scanning.IsEmpty) return;
        var slices = replica.BeingScanned = replica.Scanning;
        queue.RunInBackground(() => ScanAsync(replica, slices, stopping));
    }

    /// <summary>
    /// Marks the intact pieces of the scanned slices as present and returns their number. The rest will be fetched.
    /// </summary>
    public int ApplyScan(ReplicaWorkQueue.PiecesScanned scan)
    {
        // A slice cancelled during the scan may since have been deleted, even if it is wanted again.
        var (replica, read) = (scan.Replica, scan.Replica.BeingScanned ?? SliceSet.Empty);
        replica.BeingScanned = null;
        var total = 0;
        foreach (var finding in scan.Findings.Where(finding => read.Contains(finding.Slice)))
        {
            replica.SetState(finding.Slice, SliceState.Fetching);
            replica.Pieces.ApplySliceCheck(finding.Slice, finding.Bad.Select(bad => bad.Piece));
            var present = replica.Entry.GetPieceRange(finding.Slice).Count - finding.Bad.Length;
            if (present > 0) LogFound(replica.Entry.Model, finding.Slice, present);
            total += present;
        }
        return total;
    }

    private async Task<ReplicaWorkQueue.WorkItem?> ScanAsync(
        LocalReplica replica, SliceSet slices, CancellationToken stopping)
    {
        var models = slices.Slices.GroupBy(replica.GetFolder)
            .Select(each => (Snapshot: replica.GetSnapshot(each.Key), Slices: each)).ToList();
        using var thread = new DiskReaderThread("look", idle: false);
        try
        {
            var findings = await thread
                .RunAsync(
                    () => models.SelectMany(model => Scan(model.Snapshot, model.Slices, stopping)).ToImmutableArray())
                .WaitAsync(stopping);
            return new ReplicaWorkQueue.PiecesScanned(replica, findings);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            LogStopped(replica.Entry.Model);
            return null;
        }
    }

    private ImmutableArray<SliceVerificationResult> Scan(
        StoredModelSnapshot model, IEnumerable<int> slices, CancellationToken stopping)
    {
        var reader = readers();
        var findings = ImmutableArray.CreateBuilder<SliceVerificationResult>();
        foreach (var slice in slices)
        {
            var reading = SliceVerifier.Resume(model, slice, cursor: null, reader, clock.Now.UnixMs);
            while (!reading.IsDone)
            {
                stopping.ThrowIfCancellationRequested();
                reading.VerifyNextPiece();
            }
            findings.Add(reading.Finding);
        }
        return findings.ToImmutable();
    }

    [LoggerMessage(2094, LogLevel.Information,
        "{Model}: {Pieces} torrent pieces of slice {Slice} are already on disk from an earlier run")]
    private partial void LogFound(string model, int slice, int pieces);

    [LoggerMessage(2095, LogLevel.Debug, "Shutdown interrupted the scan of the existing data of {Model}")]
    private partial void LogStopped(string model);
}
