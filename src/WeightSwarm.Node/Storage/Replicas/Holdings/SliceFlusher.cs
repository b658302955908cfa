using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Makes downloaded slices durable: the engine writes out its buffers, then the files and their parent folders are
/// fsynced. Only then may a slice be recorded and advertised.
/// </summary>
internal sealed class SliceFlusher(TorrentEngineHost host, ReplicaWorkQueue queue)
{
    /// <summary>Starts flushing a slice that is being fetched, if all of its pieces are present.</summary>
    public void FlushIfComplete(LocalReplica replica, int slice, CancellationToken stopping)
    {
        if (replica[slice] == SliceState.Fetching && replica.Pieces.IsComplete(slice))
            StartFlush(replica, slice, stopping);
    }

    /// <summary>Starts flushing a slice. The result is queued as <see cref="ReplicaWorkQueue.SliceFlushed"/>.</summary>
    public void StartFlush(LocalReplica replica, int slice, CancellationToken stopping)
    {
        replica.SetState(slice, SliceState.Flushing);
        var folder = replica.GetFolder(slice);
        var written = FlushEngineAsync(replica, stopping);
        replica.EngineFlush = WaitForBothAsync(replica.EngineFlush, written);
        queue.RunInBackground(() => FlushAsync(replica, folder, slice, written, stopping));
    }

    private static async Task WaitForBothAsync(Task earlier, Task later) =>
        await Task.WhenAll(earlier, later).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task FlushEngineAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.IsShared) await host.Engine.FlushAsync(replica.Key, stopping);
    }

    private static async Task<ReplicaWorkQueue.WorkItem?> FlushAsync(
        LocalReplica replica, ReplicaFolder folder, int slice, Task written, CancellationToken stopping)
    {
        try
        {
            await written;
            // The user's own files and read-only disks are never written to, so they need no fsync.
            if (folder.IsWritable)
                await HungFolderGuard.RunAsync(
                    folder.Disk, () => SliceFileMapper.Sync(replica.GetSnapshot(folder), slice),
                    HungFolderGuard.BackgroundSeconds).WaitAsync(stopping);
            return new ReplicaWorkQueue.SliceFlushed(replica, slice, Problem: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TorrentEngineException)
        {
            return new ReplicaWorkQueue.SliceFlushed(replica, slice, e);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Not recorded, so not held: the next run fetches it again.
            return null;
        }
    }
}
