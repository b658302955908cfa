using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Limits open tunnels, in total and for each node. The last quarter is reserved for nodes that have fewer than two, so
/// that parallel connections cannot lock anyone out. Thread-safe.
/// </summary>
internal sealed class TunnelQuota(int total, int perNode)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, int> _byNode = [];
    private int _open;

    /// <summary>Whether less than half of both limits is in use, which leaves room for optional tunnels.</summary>
    public bool HasSpareSlot(NodeId node)
    {
        lock (_lock) return _open < total / 2 && _byNode.GetValueOrDefault(node) < perNode / 2;
    }

    /// <summary>Takes a slot until the result is disposed of; null if a limit is reached.</summary>
    public IDisposable? TryTake(NodeId node)
    {
        lock (_lock)
        {
            var taken = _byNode.GetValueOrDefault(node);
            if (_open >= (taken < 2 ? total : total - total / 4) || taken >= perNode) return null;
            (_open, _byNode[node]) = (_open + 1, taken + 1);
            return new DisposeAction(() => Release(node));
        }
    }

    private void Release(NodeId node)
    {
        lock (_lock)
        {
            _open--;
            if (--_byNode[node] == 0) _byNode.Remove(node);
        }
    }
}
