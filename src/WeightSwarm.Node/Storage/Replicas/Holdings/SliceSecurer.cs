using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Makes complete slices durable: the engine writes out its buffers, then the files and their parent folders are
/// fsynced. Only then may a slice be recorded and advertised.
/// </summary>
internal sealed class SliceSecurer(EngineHost host, FetchQueue queue)
{
    /// <summary>Starts flushing a slice that is being fetched, if all of its pieces are present.</summary>
    public void SecureIfComplete(ModelCustody custody, int slice, CancellationToken stopping)
    {
        if (custody[slice] == SliceState.Fetching && custody.Pieces.IsComplete(slice)) Secure(custody, slice, stopping);
    }

    /// <summary>Starts flushing a slice. The result is queued as <see cref="FetchQueue.Secured"/>.</summary>
    public void Secure(ModelCustody custody, int slice, CancellationToken stopping)
    {
        custody.Move(slice, SliceState.Securing);
        queue.Begin(() => SecureAsync(custody, slice, stopping));
    }

    private async Task<FetchQueue.Work?> SecureAsync(ModelCustody custody, int slice, CancellationToken stopping)
    {
        try
        {
            if (custody.IsShared) await host.Engine.FlushAsync(custody.Key, stopping);
            // The owner's files are never written to, so they need no fsync.
            if (custody.OnDisk() is { InPlace: false } model)
                await Task.Run(() => SliceFiles.Sync(model, slice), stopping);
            return new FetchQueue.Secured(custody, slice, Problem: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TorrentEngineException)
        {
            return new FetchQueue.Secured(custody, slice, e);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Not recorded, so not held: the next run fetches it again.
            return null;
        }
    }
}
