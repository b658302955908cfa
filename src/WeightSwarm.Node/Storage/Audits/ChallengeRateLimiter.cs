using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Rate-limits each peer's proof-of-possession challenges to an initial burst and then one every two seconds, because a
/// proof costs up to eight piece reads. A challenge for a single Merkle leaf is charged a quarter as much, so that one
/// peer can audit a node with many replicas within one audit window. Thread-safe.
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
