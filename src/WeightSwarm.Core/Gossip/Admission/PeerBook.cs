using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>Stores the scores of up to 4,096 peers, and keeps them for a day after a peer disconnects.</summary>
internal sealed class PeerBook
{
    private const int MaxPeers = 4096;
    private const long KeptMs = 86_400_000;

    private readonly SortedDictionary<NodeId, Known> _peers = [];
    private readonly SortedDictionary<Offence, long> _offences = [];

    private sealed class Known
    {
        public PeerScore Score { get; } = new();
        public long SeenMs { get; set; }
    }

    /// <summary>Violation counts for all peers since startup.</summary>
    public IReadOnlyDictionary<Offence, long> Offences => _offences;

    /// <summary>Returns a peer's score; 0 for an unknown peer.</summary>
    public int PointsOf(NodeId peer, long nowMs) =>
        _peers.TryGetValue(peer, out var known) ? known.Score.At(nowMs) : 0;

    public Standing StandingOf(NodeId peer, long nowMs) => PeerScore.StandingOf(PointsOf(peer, nowMs));

    /// <summary>Restores a peer's score from the previous run.</summary>
    public void Recall(NodeId peer, int points, long nowMs) => Open(peer, nowMs).Recall(points, nowMs);

    /// <summary>Returns the peers with a negative score.</summary>
    public IEnumerable<(NodeId Peer, int Points)> Bad(long nowMs) =>
        _peers.Select(p => (p.Key, p.Value.Score.At(nowMs))).Where(p => p.Item2 < 0);

    /// <summary>Credits a peer for being the first to deliver a record.</summary>
    public void Commend(NodeId peer, long nowMs) => Open(peer, nowMs).Delivered(nowMs);

    /// <summary>Records a violation and returns the peer's new status.</summary>
    public Standing Blame(NodeId peer, Offence offence, long nowMs)
    {
        _offences[offence] = _offences.GetValueOrDefault(offence) + 1;
        var score = Open(peer, nowMs);
        score.Did(offence, nowMs);
        return PeerScore.StandingOf(score.At(nowMs));
    }

    /// <summary>Resets a peer's score after it has been banned.</summary>
    public void Settle(NodeId peer, long nowMs) => Open(peer, nowMs).Settle(nowMs);

    private PeerScore Open(NodeId peer, long nowMs)
    {
        if (!_peers.TryGetValue(peer, out var known))
        {
            if (_peers.Count >= MaxPeers) MakeRoom(nowMs);
            _peers.Add(peer, known = new Known());
        }
        known.SeenMs = nowMs;
        return known.Score;
    }

    /// <summary>Evicts peers not seen for a day or, if there are none, those with the best scores.</summary>
    private void MakeRoom(long nowMs)
    {
        var old = _peers.Where(p => nowMs - p.Value.SeenMs > KeptMs).Select(p => p.Key).ToList();
        if (old.Count == 0)
            old = [.. _peers.OrderByDescending(p => p.Value.Score.At(nowMs)).Select(p => p.Key).Take(MaxPeers / 8)];
        foreach (var peer in old) _peers.Remove(peer);
    }
}
