using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>A DHT lookup in progress. Peers arrive from one node at a time, with no signal of completion.</summary>
internal sealed class DhtLookup(byte[] key)
{
    private readonly HashSet<IPEndPoint> _peers = [];
    private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ReadOnlySpan<byte> Key => key;

    /// <summary>Completes when the first peers arrive.</summary>
    public Task FirstPeers => _first.Task;

    public void Add(IReadOnlyCollection<IPEndPoint> peers)
    {
        if (peers.Count == 0)
            return;
        lock (_peers)
            _peers.UnionWith(peers);
        _first.TrySetResult();
    }

    public IReadOnlyList<IPEndPoint> GetPeers()
    {
        lock (_peers)
            return [.. _peers];
    }
}
