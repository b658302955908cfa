using System.Collections.Concurrent;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Offers the space of a donation's cached slices to downloads that the owner adds. Thread-safe.</summary>
internal sealed class ReaderCacheSpace(ReaderCacheStore store)
{
    private readonly ConcurrentQueue<(Guid Donation, long Bytes)> _requests = new();

    /// <summary>Returns the size of the cached slices in a donation, which is the most that evictions free.</summary>
    public long GetBytes(Guid donation) => store.GetStoredBytes(donation);

    /// <summary>Asks for evictions until a donation has this many bytes free. Repeat it until it has.</summary>
    public void Request(Guid donation, long bytes) => _requests.Enqueue((donation, bytes));

    /// <summary>Removes the requests, and returns those that are not met yet as inputs for the swarm core.</summary>
    public IEnumerable<CoreInput.EvictionRequested> TakeRequests(Func<Guid, DonatedFolderStatus?> getStatus)
    {
        while (_requests.TryDequeue(out var request))
            if (getStatus(request.Donation) is { AcceptsSlices: true } status && status.AvailableBytes < request.Bytes)
                yield return new(request.Bytes - status.AvailableBytes, store.ListStored(request.Donation));
    }
}
