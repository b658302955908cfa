using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Brings slices whose pieces are all here to disk for good: the engine writes what it still has in memory, then the
/// files and the folders that name them are fsynced. Only after that a slice may be recorded and advertised.
/// </summary>
internal sealed class SliceSecurer(EngineHost host, FetchQueue queue)
{
    /// <summary>Starts to secure a slice that is being fetched, once the last of its pieces is here.</summary>
    public void SecureIfComplete(ModelCustody custody, int slice, CancellationToken stopping)
    {
        if (custody[slice] == SliceState.Fetching && custody.Pieces.IsComplete(slice)) Secure(custody, slice, stopping);
    }

    /// <summary>Starts to secure a slice. The end comes back as <see cref="FetchQueue.Secured"/>.</summary>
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
            // Nothing was written to an owner's files.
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
