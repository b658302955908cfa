using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Scans a folder once for model slices that are on disk but not in the database. An out-of-date database omits later
/// fetches, which may be the last copy. Complete slices are recorded and served again; incomplete ones are not fetched.
/// </summary>
internal sealed partial class UnrecordedSliceScanner(
    Func<IScrubReader> readers, ReplicaWorkQueue queue, ReplicaTable table, ModelTorrentManager torrents,
    SliceFlusher flusher, NodeStore store, Clock clock, ILogger<UnrecordedSliceScanner> log)
{
    // The last scan queued for each donation, so that each disk scans one model at a time.
    private readonly Dictionary<Guid, Task> _lastScans = [];

    /// <summary>Starts a background scan. No model data is deleted until <see cref="OnScannedAsync"/> runs.</summary>
    public void StartScan(LocalReplica replica, CancellationToken stopping)
    {
        var missing = SliceSet.All(replica.Entry.Slices).Slices.Except(replica.NotMissing.Slices).ToImmutableArray();
        if (missing.IsEmpty || replica.IsScanningForStrays) return;
        replica.IsScanningForStrays = true;
        var disk = replica.Donation ?? Guid.Empty;
        var scan = ScanAsync(_lastScans.GetValueOrDefault(disk, Task.CompletedTask), replica, missing, stopping);
        _lastScans[disk] = scan;
        queue.RunInBackground(() => scan);
    }

    /// <summary>Clears the folder's needs-scan flag once the scan's results are in the database.</summary>
    public void Update(LocalReplica replica)
    {
        if (!replica.NeedsScan || replica.IsScanningForStrays || replica.IsBusy) return;
        store.Models.Marks.Clear(replica.LocalKey, ModelFolderFlag.Scan);
        replica.NeedsScan = false;
    }

    /// <summary>Flushes the complete slices that a scan found, except any requested in the meantime.</summary>
    public async Task OnScannedAsync(ReplicaWorkQueue.StrayPiecesScanned strays, CancellationToken stopping)
    {
        var replica = strays.Replica;
        replica.IsScanningForStrays = false;
        if (!table.IsCurrent(replica)) return;
        var found = strays.Slices.Where(slice => replica[slice] == SliceState.Missing).ToList();
        if (found.Count == 0) return;
        LogFound(replica.Entry.Model, found.Count, replica.SaveFolder);
        foreach (var slice in found) replica.Pieces.ApplySliceCheck(slice, []);
        await torrents.ReloadAsync(replica, stopping);
        if (!table.IsCurrent(replica)) return;
        foreach (var slice in found) flusher.StartFlush(replica, slice, stopping);
    }

    private async Task<ReplicaWorkQueue.Work?> ScanAsync(
        Task previous, LocalReplica replica, ImmutableArray<int> slices, CancellationToken stopping)
    {
        await previous;
        var model = replica.ToHeldModel();
        using var thread = new DiskReaderThread("strays", idle: false);
        try
        {
            var reader = readers();
            var intact = await thread.RunAsync(() => slices
                .Where(slice => table.IsCurrent(replica) && IsIntact(model, slice, reader, stopping))
                .ToImmutableArray()).WaitAsync(stopping);
            return new ReplicaWorkQueue.StrayPiecesScanned(replica, intact);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            LogStopped(replica.Entry.Model);
            return null;
        }
    }

    private bool IsIntact(StoredModelSnapshot model, int slice, IScrubReader reader, CancellationToken stopping)
    {
        var reading = SliceVerifier.Resume(model, slice, cursor: null, reader, clock.Now.UnixMs);
        while (!reading.IsDone)
        {
            stopping.ThrowIfCancellationRequested();
            if (reading.VerifyNextPiece().Bad is not null) return false;
        }
        return true;
    }

    [LoggerMessage(2096, LogLevel.Information,
        "{Model}: found {Slices} complete slices in {Folder} that are not in the database")]
    private partial void LogFound(string model, int slices, string folder);

    [LoggerMessage(2097, LogLevel.Debug, "Stopped while scanning for unrecorded slices of {Model}")]
    private partial void LogStopped(string model);
}
