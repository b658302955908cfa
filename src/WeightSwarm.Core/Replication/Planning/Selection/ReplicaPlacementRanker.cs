using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks this node among the candidates to store a model slice. A candidate is reachable, trusted (not new), accepts
/// new data and has space. It does not already store, fetch or decline the slice, and shares no failure domain with a
/// replica. Scores are computed once per placement group (a run of consecutive slices), so a slice costs a few
/// nanoseconds per candidate.
/// </summary>
internal sealed class ReplicaPlacementRanker
{
    private readonly PlannerNodeTable _nodes;
    private readonly int[] _candidates;
    private readonly ulong[] _scores;
    private readonly bool[] _eligible;
    private readonly Int128[] _requested;
    private readonly ulong _ownDigest, _ownWeight;
    private readonly LocationAwareRanking? _byLocation;
    private Hash256 _model;
    private Entry? _entry;
    private int _group = -1, _bucket;
    private bool _scored;

    public ReplicaPlacementRanker(PlannerNodeTable nodes, LocalPlannerInput own)
    {
        _nodes = nodes;
        // Never wait for the turn of nodes on probation, which cost nothing to create by the thousand, or of nodes that
        // claim without fetching.
        _candidates = Enumerable.Range(0, nodes.Count)
            .Where(n => n != nodes.Self && IsCandidate(n))
            .ToArray();
        _scores = new ulong[_candidates.Length];
        _eligible = new bool[_candidates.Length];
        _requested = new Int128[_candidates.Length];
        _byLocation = nodes.Locations is { } locations
            ? new LocationAwareRanking(locations, _candidates, _scores, _eligible, nodes.Self)
            : null;
        _ownDigest = RendezvousHashing.ComputeNodeDigest(nodes.View.Self);
        // Use the published weight so that all nodes agree on the order, and the local one only until there is a
        // record.
        _ownWeight = nodes.Self >= 0 ? nodes.Weights[nodes.Self] : RendezvousHashing.GetWeight(own.FreeBytes);
    }

    /// <summary>
    /// Estimates how many bytes of the missing model slices other nodes can store. Each node contributes the size of
    /// the slices counted so far that it could take, up to 3/4 of its free space.
    /// </summary>
    public Int128 OthersUsableBytes
    {
        get
        {
            Int128 sum = 0;
            for (var i = 0; i < _candidates.Length; i++)
                sum += GetUsableBytes(_nodes.FreeBytes[_candidates[i]], _requested[i]);
            return sum;
        }
    }

    /// <summary>Returns how many of the requested bytes a node with this free space can be relied on to take.</summary>
    public static Int128 GetUsableBytes(long freeBytes, Int128 requested) =>
        Int128.Min(requested, (Int128)freeBytes * 3 / 4);

    /// <summary>This node's rendezvous hash score for the current group of model slices.</summary>
    public ulong OwnScore { get; private set; }

    /// <summary>Hash of the epoch salt and the current group of model slices, used to score nodes.</summary>
    public ulong OrderDigest { get; private set; }

    /// <summary>Selects the group of model slices that share this one's node ranking. Call before queries.</summary>
    public void SelectGroup(Entry model, int slice)
    {
        _entry = model;
        var group = slice / RendezvousHashing.GetGroupSize(model);
        if (group == _group && model.ModelId == _model) return;
        (_model, _group, _scored) = (model.ModelId, group, false);
        _bucket = _nodes.GetBucket(model);
        OrderDigest = RendezvousHashing.ComputeOrderDigest(
            _nodes.View.EpochSalt, RendezvousHashing.GetGroupKey(model, slice));
        OwnScore = RendezvousHashing.ComputeScore(OrderDigest, _ownDigest, _ownWeight);
    }

    /// <summary>
    /// Counts the nodes that could store the last counted model slice. Call <see cref="SelectGroup"/> for it first.
    /// </summary>
    public FetchCandidateRank Count(long bytes)
    {
        var count = Peek(bytes);
        for (var i = 0; i < _candidates.Length; i++)
            if (_eligible[i])
                _requested[i] += bytes;
        return count;
    }

    /// <summary>Like <see cref="Count"/>, but leaves each node's total of requested bytes unchanged.</summary>
    public FetchCandidateRank Peek(long bytes)
    {
        if (!_scored) ScoreAll();
        int others = 0, full = 0;
        for (var i = 0; i < _candidates.Length; i++)
        {
            var node = _candidates[i];
            _eligible[i] = false;
            if (!MayTake(node)) continue;
            if (_nodes.FreeBytes[node] < bytes)
            {
                full++;
                continue;
            }
            others++;
            _eligible[i] = true;
        }
        if (_byLocation is not null) return _byLocation.RankSelf(new FetchCandidateRank(0, others, full));
        var rank = RendezvousHashing.GetRank(OwnScore, _nodes.Self, _scores, _candidates, _eligible);
        return new FetchCandidateRank(rank, others, full);
    }

    /// <summary>
    /// Returns the highest-ranked node, possibly this one, that could store the last counted model slice, or -1. Call
    /// <see cref="SelectGroup"/> for it first. <paramref name="freeBytes"/> is each node's remaining space, by index.
    /// </summary>
    public int FindFirst(long bytes, long[] freeBytes)
    {
        if (!_scored) ScoreAll();
        var self = _nodes.Self;
        var first = (Crowding: ExceededLocationLimits.Both, Score: ulong.MaxValue, Node: int.MaxValue);
        if (self >= 0 && IsCandidate(self)) Consider(self, OwnScore);
        for (var i = 0; i < _candidates.Length; i++) Consider(_candidates[i], _scores[i]);
        return first.Node == int.MaxValue ? -1 : first.Node;

        void Consider(int node, ulong score)
        {
            if (freeBytes[node] < bytes || !MayTake(node)) return;
            var place = (_nodes.Locations?.GetCrowding(node) ?? ExceededLocationLimits.None, score, node);
            if (place.CompareTo(first) < 0) first = place;
        }
    }

    /// <summary>Returns this node's pseudo-random extra delay before fetching a model slice.</summary>
    public long GetJitterMs(int slice, long boundMs) =>
        RendezvousHashing.GetJitterMs(OrderDigest, _ownDigest, slice, boundMs);

    /// <summary>Whether a node may fetch the model slice, so that lower-ranked nodes wait for it.</summary>
    public bool IsCandidate(int node) =>
        _nodes.FreeBytes[node] >= 0 && !_nodes.OnProbation[node] && !_nodes.Nodes[node].BreaksClaims;

    private bool MayTake(int node) =>
        !_nodes.IsHolding(node) && !_nodes.IsIdle(node) && _nodes.FindOccupiedConflict(node, out _) < 0 &&
        !_nodes.Declines.IsDeclined(node, _entry!) && _nodes.FollowsBucket(node, _bucket);

    private void ScoreAll()
    {
        _scored = true;
        for (var i = 0; i < _candidates.Length; i++)
            _scores[i] = RendezvousHashing.ComputeScore(
                OrderDigest, _nodes.Digests[_candidates[i]], _nodes.Weights[_candidates[i]]);
        _byLocation?.Sort(OwnScore);
    }
}
