using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>Stores the scores of up to 4,096 peers, and keeps them for a day after a peer disconnects.</summary>
internal sealed class PeerScoreTracker
{
    private const int MaxPeers = 4096;
    private const long RetentionMs = 86_400_000;

    private readonly SortedDictionary<NodeId, PeerScore> _peers = [];
    private readonly SortedDictionary<ProtocolViolation, long> _violations = [];

    /// <summary>Violation counts for all peers since startup.</summary>
    public IReadOnlyDictionary<ProtocolViolation, long> Violations => _violations;

    /// <summary>Returns a peer's score; 0 for an unknown peer.</summary>
    public int GetPoints(NodeId peer, long nowMs) =>
        _peers.TryGetValue(peer, out var known) ? known.GetPoints(nowMs) : 0;

    public PeerRestrictionLevel GetStatus(NodeId peer, long nowMs) => PeerScore.GetStatus(GetPoints(peer, nowMs));

    public void Restore(NodeId peer, int points, long nowMs) => GetOrAdd(peer, nowMs).Restore(points, nowMs);

    public IEnumerable<(NodeId Peer, int Points)> GetNegativeScores(long nowMs) =>
        _peers.Select(p => (p.Key, p.Value.GetPoints(nowMs))).Where(p => p.Item2 < 0);

    public void RecordDelivery(NodeId peer, long nowMs) => GetOrAdd(peer, nowMs).RecordDelivery(nowMs);

    public PeerRestrictionLevel RecordViolation(NodeId peer, ProtocolViolation violation, long nowMs)
    {
        _violations[violation] = _violations.GetValueOrDefault(violation) + 1;
        var score = GetOrAdd(peer, nowMs);
        score.RecordViolation(violation, nowMs);
        return PeerScore.GetStatus(score.GetPoints(nowMs));
    }

    public void ResetAfterBan(NodeId peer, long nowMs) => GetOrAdd(peer, nowMs).ResetAfterBan(nowMs);

    private PeerScore GetOrAdd(NodeId peer, long nowMs)
    {
        if (!_peers.TryGetValue(peer, out var known))
        {
            if (_peers.Count >= MaxPeers) Evict(nowMs);
            _peers.Add(peer, known = new PeerScore());
        }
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
