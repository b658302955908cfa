using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks this node among the candidates for a slice: nodes that are present, accepting, have space, are not on
/// probation, do not hold, claim or decline it, and share no failure domain with a replica. Scores are computed once
/// per placement group, so a slice costs a few nanoseconds per candidate.
/// </summary>
internal sealed class Takers
{
    private readonly NodeIndex _nodes;
    private readonly int[] _candidates;
    private readonly ulong[] _scores;
    private readonly bool[] _eligible;
    private readonly Int128[] _asked;
    private readonly ulong _ownDigest, _ownWeight;
    private readonly CrowdedOrder? _crowded;
    private Hash256 _model;
    private Entry? _entered;
    private int _group = -1, _bucket;
    private bool _scored;

    public Takers(NodeIndex nodes, OwnSituation own)
    {
        _nodes = nodes;
        // Never wait for the turn of nodes on probation, which cost nothing to create by the thousand, or of nodes that
        // claim without fetching.
        _candidates = Enumerable.Range(0, nodes.Count)
            .Where(n => n != nodes.Self && IsCandidate(n))
            .ToArray();
        _scores = new ulong[_candidates.Length];
        _eligible = new bool[_candidates.Length];
        _asked = new Int128[_candidates.Length];
        _crowded = nodes.Crowds is { } crowds ? new CrowdedOrder(crowds, _candidates, _scores, _eligible, nodes.Self)
            : null;
        _ownDigest = Rendezvous.NodeDigest(nodes.View.Self);
        // Use the published weight so that all nodes agree on the order, and the local one only until there is a
        // record.
        _ownWeight = nodes.Self >= 0 ? nodes.Weights[nodes.Self] : Rendezvous.Weight(own.RoomBytes);
    }

    /// <summary>
    /// Bytes of the slices counted so far that other nodes can be relied on to take: per node, three quarters of its
    /// free space, or everything it is eligible for if that is less.
    /// </summary>
    public Int128 OthersUsableRoom
    {
        get
        {
            Int128 sum = 0;
            for (var i = 0; i < _candidates.Length; i++) sum += Usable(_nodes.Room[_candidates[i]], _asked[i]);
            return sum;
        }
    }

    /// <summary>
    /// Returns how many of the requested bytes a node with the given free space can be relied on to take.
    /// </summary>
    public static Int128 Usable(long room, Int128 asked) => Int128.Min(asked, (Int128)room * 3 / 4);

    /// <summary>This node's score in the current placement group.</summary>
    public ulong OwnScore { get; private set; }

    /// <summary>The digest of the current placement group.</summary>
    public ulong OrderDigest { get; private set; }

    /// <summary>Selects a slice's placement group. Must be called before any query about the slice.</summary>
    public void Enter(Entry model, int slice)
    {
        _entered = model;
        var group = slice / Rendezvous.GroupSize(model);
        if (group == _group && model.ModelId == _model) return;
        (_model, _group, _scored) = (model.ModelId, group, false);
        _bucket = _nodes.BucketOf(model);
        OrderDigest = Rendezvous.OrderDigest(_nodes.View.EpochSalt, Rendezvous.GroupKey(model, slice));
        OwnScore = Rendezvous.Score(OrderDigest, _ownDigest, _ownWeight);
    }

    /// <summary>Counts the candidates for the last counted slice, which must be in the current group.</summary>
    public TakerCount Count(long bytes)
    {
        var count = Look(bytes);
        for (var i = 0; i < _candidates.Length; i++)
            if (_eligible[i])
                _asked[i] += bytes;
        return count;
    }

    /// <summary>
    /// Counts the candidates like <see cref="Count"/>, without charging the slice to their free space.
    /// </summary>
    public TakerCount Look(long bytes)
    {
        if (!_scored) ScoreAll();
        int others = 0, full = 0;
        for (var i = 0; i < _candidates.Length; i++)
        {
            var node = _candidates[i];
            _eligible[i] = false;
            if (!MayTake(node)) continue;
            if (_nodes.Room[node] < bytes)
            {
                full++;
                continue;
            }
            others++;
            _eligible[i] = true;
        }
        if (_crowded is not null) return _crowded.Stand(new TakerCount(0, others, full));
        var rank = Rendezvous.RankOf(OwnScore, _nodes.Self, _scores, _candidates, _eligible);
        return new TakerCount(rank, others, full);
    }

    /// <summary>
    /// Returns the first eligible node, this one included, for the last counted slice, or -1. The slice must be in the
    /// current group. <paramref name="rooms"/> is each node's remaining space, by node index.
    /// </summary>
    public int First(long bytes, long[] rooms)
    {
        if (!_scored) ScoreAll();
        var self = _nodes.Self;
        var first = (Crowding: Crowding.Both, Score: ulong.MaxValue, Node: int.MaxValue);
        if (self >= 0 && IsCandidate(self)) Offer(self, OwnScore);
        for (var i = 0; i < _candidates.Length; i++) Offer(_candidates[i], _scores[i]);
        return first.Node == int.MaxValue ? -1 : first.Node;

        void Offer(int node, ulong score)
        {
            if (rooms[node] < bytes || !MayTake(node)) return;
            var place = (_nodes.Crowds?.Of(node) ?? Crowding.None, score, node);
            if (place.CompareTo(first) < 0) first = place;
        }
    }

    /// <summary>Returns this node's jitter for a slice of the current group.</summary>
    public long Jitter(int slice, long boundMs) => Rendezvous.Jitter(OrderDigest, _ownDigest, slice, boundMs);

    /// <summary>Whether other nodes wait for this node's turn.</summary>
    public bool IsCandidate(int node) =>
        _nodes.Room[node] >= 0 && !_nodes.OnProbation[node] && !_nodes.Nodes[node].BreaksClaims;

    private bool MayTake(int node) =>
        !_nodes.IsHolding(node) && !_nodes.IsIdle(node) && _nodes.OccupiedClash(node, out _) < 0 &&
        !_nodes.Consent.IsDeclined(node, _entered!) && _nodes.HearsOf(node, _bucket);

    private void ScoreAll()
    {
        _scored = true;
        for (var i = 0; i < _candidates.Length; i++)
            _scores[i] = Rendezvous.Score(OrderDigest, _nodes.Digests[_candidates[i]], _nodes.Weights[_candidates[i]]);
        _crowded?.Sort(OwnScore);
    }
}
