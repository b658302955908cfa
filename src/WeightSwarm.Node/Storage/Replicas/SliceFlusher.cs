using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Makes complete slices durable: the engine writes out its buffers, then the files and their parent folders are
/// fsynced. Only then is a slice recorded as held, and so advertised.
/// </summary>
internal sealed class SliceFlusher(
    TorrentEngineHost host, ReplicaWorkQueue queue, StoredSliceTracker tracker, SharedFileCorruptionHandler shared,
    ExportedFileWriteProtector exported, DiskErrorHandler diskErrors)
{
    // Pieces arrive in any order, so smaller batches would cost a hard disk more seeks.
    private const long WriteBackBytes = 256 << 20, MinWriteBackBytes = 16 << 20;

    /// <summary>
    /// Counts downloaded bytes, and has the kernel write them in batches. It would otherwise leave gigabytes from a
    /// fast line for the fsync, during which the line may be idle.
    /// </summary>
    public static void StartWriteBack(LocalReplica replica, long newBytes)
    {
        var (job, bytes) = (replica.WriteBack.Job, replica.WriteBack.BytesSince + newBytes);
        replica.WriteBack = !job.IsCompleted || !IsBatchFull(replica, bytes) ? (job, bytes)
            : (Task.WhenAll(replica.Fetching.Slices.GroupBy(replica.GetFolder)
                .Select(slices => WriteBackAsync(replica, slices.Key, slices))), 0);
    }

    /// <summary>Starts flushing each slice that has all of its pieces and is not being flushed yet.</summary>
    public void FlushComplete(LocalReplica replica, CancellationToken stopping)
    {
        foreach (var slice in replica.Fetching.Slices.Where(replica.Pieces.IsComplete))
            replica.SetState(slice, SliceState.Flushing);
        foreach (var slice in replica.Slices.Where(slice => slice is { State: SliceState.Flushing, Job: null }))
        {
            var written = FlushEngineAsync(replica, stopping);
            replica.EngineFlush = WaitForBothAsync(replica.EngineFlush, written);
            var job = FlushAsync(replica, slice.Folder, slice.Index, written, stopping);
            slice.Job = job;
            queue.Watch(replica.Entry.ModelId, job, problem => replica.IsLoaded && slice.Job == job
                ? OnFlushedAsync(replica, slice.Index, problem, stopping) : Task.CompletedTask);
        }
    }

    // Batches shrink towards the end of a download, because its last one is left for the fsync.
    internal static long GetBatchBytes(long missingBytes) =>
        Math.Clamp(missingBytes, MinWriteBackBytes, WriteBackBytes);

    private static bool IsBatchFull(LocalReplica replica, long bytes)
    {
        if (bytes < MinWriteBackBytes) return false;
        var missingBytes = replica.Fetching.Slices
            .Sum(slice => replica.Entry.GetSliceBytes(slice) * (100 - replica.Pieces.GetPercent(slice)) / 100);
        return bytes >= GetBatchBytes(missingBytes);
    }

    private static async Task WriteBackAsync(LocalReplica replica, ReplicaFolder folder, IEnumerable<int> slices)
    {
        var model = replica.GetSnapshot(folder);
        var files = slices.Select(replica.Entry.GetPieceRange)
            .SelectMany(pieces => model.Files.GetFiles(pieces.First, pieces.Count)).Where(file => file.Pieces > 1);
        // A file may not exist yet. The flush of the complete slice reports any real error.
        foreach (var path in files.Select(file => Path.Combine(model.Root, file.Path)).Distinct().ToList())
            await folder.Disk.RunAsync(() => DiskFiles.StartWriteBack(path), Disk.BackgroundSeconds)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task WaitForBothAsync(Task earlier, Task later) =>
        await Task.WhenAll(earlier, later).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task FlushEngineAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.IsShared) await host.Engine.FlushAsync(replica.Key, stopping);
    }

    /// <summary>Returns the error, or null once the slice is durable.</summary>
    private static async Task<Exception?> FlushAsync(
        LocalReplica replica, ReplicaFolder folder, int slice, Task written, CancellationToken stopping)
    {
        // A result that is available at once would come as a cached task, which could not identify this job.
        await Task.Yield();
        try
        {
            await written;
            // The user's own files and read-only disks are never written to, so they need no fsync.
            if (folder.IsWritable)
                await folder.Disk.RunAsync(
                    () => SliceFileMapper.Sync(replica.GetSnapshot(folder), slice),
                    Disk.BackgroundSeconds).WaitAsync(stopping);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TorrentEngineException)
        {
            return e;
        }
    }

    private Task OnFlushedAsync(LocalReplica replica, int slice, Exception? problem, CancellationToken stopping)
    {
        if (problem is not null) return diskErrors.OnFlushFailedAsync(replica, slice, problem, stopping);
        tracker.Hold(replica, slice);
        shared.OnRepaired(replica, slice);
        exported.Protect(replica, slice);
        return Task.CompletedTask;
    }
}
