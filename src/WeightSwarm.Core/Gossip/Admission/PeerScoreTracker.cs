using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>Stores the scores of up to 4,096 peers, and keeps them for a day after a peer disconnects.</summary>
internal sealed class PeerScoreTracker
{
    private const int MaxPeers = 4096;
    private const long RetentionMs = 86_400_000;

    private readonly SortedDictionary<NodeId, PeerScore> _peers = [];

    /// <summary>Returns a peer's score; 0 for an unknown peer.</summary>
    public int GetPoints(NodeId peer, long nowMs) =>
        _peers.TryGetValue(peer, out var known) ? known.GetPoints(nowMs) : 0;

    public PeerRestrictionLevel GetStatus(NodeId peer, long nowMs) => PeerScore.GetStatus(GetPoints(peer, nowMs));

    public IEnumerable<(NodeId Peer, int Points)> GetNegativeScores(long nowMs) =>
        _peers.Select(p => (p.Key, p.Value.GetPoints(nowMs))).Where(p => p.Item2 < 0);

    public PeerScore GetOrAdd(NodeId peer, long nowMs)
    {
        if (_peers.Count >= MaxPeers && !_peers.ContainsKey(peer)) Evict(nowMs);
        var known = _peers.GetOrAdd(peer);
        known.SeenMs = nowMs;
        return known;
    }

    /// <summary>
    /// Evicts the peers not seen for a day or, if there are none, those with the best scores. An attacker thus cannot
    /// erase a bad score by filling the table.
    /// </summary>
    private void Evict(long nowMs)
    {
        var old = _peers.Where(p => nowMs - p.Value.SeenMs > RetentionMs).Select(p => p.Key).ToList();
        if (old.Count == 0)
            old = [.. _peers.OrderByDescending(p => p.Value.GetPoints(nowMs)).Select(p => p.Key)
                .Take(MaxPeers / 8)];
        foreach (var peer in old) _peers.Remove(peer);
    }
}
