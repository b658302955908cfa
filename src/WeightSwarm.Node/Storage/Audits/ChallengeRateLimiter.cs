using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Limits how often each peer may challenge this node to prove that it stores data, because an answer costs up to eight
/// piece reads. Allows an initial burst, then one challenge every two seconds. A challenge for a single 16 KiB block
/// counts as a quarter, so that a peer can finish auditing a node with many replicas on schedule. Thread-safe.
/// </summary>
internal sealed class ChallengeRateLimiter(TimeProvider time)
{
    public const int Burst = 64;

    private const int MaxPeers = 4096, FullCost = 4;
    private static readonly TimeSpan _refill = TimeSpan.FromSeconds(2) / FullCost;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, (long SinceStamp, int Spent)> _peers = [];

    /// <summary>Counts one challenge against a peer's limit. Returns false if the limit has been reached.</summary>
    public bool TryTake(NodeId peer, int leaves = ChallengeLeafSelector.MaxLeaves)
    {
        var cost = leaves == 1 ? 1 : FullCost;
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var (since, spent) = _peers.GetValueOrDefault(peer, (now, 0));
            var refilled = (int)Math.Min(spent, time.GetElapsedTime(since, now) / _refill);
            if (refilled > 0) (since, spent) = (now, spent - refilled);
            if (spent + cost > Burst * FullCost) return false;
            if (_peers.Count >= MaxPeers && !_peers.ContainsKey(peer)) _peers.Clear();
            _peers[peer] = (spent == 0 ? now : since, spent + cost);
            return true;
        }
    }
}
