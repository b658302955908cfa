using System.Collections.Concurrent;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Requests eviction of cached slices to make space for the user's downloads. Thread-safe.</summary>
public sealed class CacheEvictionRequests(CachedSliceStore store)
{
    private readonly ConcurrentQueue<(Guid Donation, long Bytes)> _requests = new();

    /// <summary>Returns the size of a donated folder's cached slices: the most that eviction can free.</summary>
    public long GetBytes(Guid donation) => store.GetStoredBytes(donation);

    /// <summary>
    /// Asks for cached slices to be evicted until this many bytes are free. Call again until they are.
    /// </summary>
    public void Request(Guid donation, long bytes) => _requests.Enqueue((donation, bytes));

    /// <summary>
    /// Turns the queued requests into state machine inputs, skipping folders that now have enough space.
    /// </summary>
    internal IEnumerable<CoreInput.EvictionRequested> TakeRequests(Func<Guid, DonationStatus?> getStatus)
    {
        while (_requests.TryDequeue(out var request))
            if (getStatus(request.Donation) is { AcceptsSlices: true } status && status.AvailableBytes < request.Bytes)
                yield return new(request.Bytes - status.AvailableBytes, store.ListStored(request.Donation));
    }
}
