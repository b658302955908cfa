using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks this node among the candidates to store a model slice. A candidate is reachable, trusted (not new), accepts
/// new data and has space. It does not already store, fetch or decline the slice, and shares no failure domain with a
/// replica. The <see cref="PlacementOrder"/> is computed once per model, so a slice costs a few nanoseconds per
/// candidate.
/// </summary>
internal sealed class ReplicaPlacementRanker
{
    private readonly PlannerNodeTable _nodes;
    private readonly int[] _candidates;
    private readonly ulong[] _keys;
    private readonly bool[] _eligible;
    private readonly Int128[] _requested;
    private readonly ulong _ownDigest, _ownWeight;
    private readonly LocationAwareRanking? _byLocation;
    private readonly long _ownFreeBytes;
    private Entry? _entry;
    private PlacementOrder? _order;
    private ulong _groupDigest, _ownKey;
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
        _keys = new ulong[_candidates.Length];
        _eligible = new bool[_candidates.Length];
        _requested = new Int128[_candidates.Length];
        _byLocation = nodes.Locations is { } locations
            ? new LocationAwareRanking(locations, _candidates, _keys, _eligible, nodes.Self)
            : null;
        _ownDigest = RendezvousHashing.ComputeNodeDigest(nodes.View.Self);
        // Use the published weight so that all nodes agree on the order, and the local one only until there is a
        // record.
        _ownWeight = nodes.Self >= 0 ? nodes.Weights[nodes.Self] : RendezvousHashing.GetWeight(own.FreeBytes);
        _ownFreeBytes = own.FreeBytes;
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

    /// <summary>The score that this node's claims carry in the current group of model slices.</summary>
    public ulong OwnScore { get; private set; }

    /// <summary>This node's rendezvous hash score for the current model.</summary>
    public ulong OwnModelScore => RendezvousHashing.ComputeScore(Order.Digest, _ownDigest, _ownWeight);

    /// <summary>Whether this node has recently made progress on the current model.</summary>
    public bool IsWorking => Order.IsWorking(_nodes.Self);

    private PlacementOrder Order => _order ??= new PlacementOrder(_nodes, _entry!);

    /// <summary>Selects a model and the group of a slice in it. Call before queries.</summary>
    public void SelectGroup(Entry model, int slice)
    {
        if (model.ModelId != _entry?.ModelId)
            (_entry, _order, _group, _scored, _bucket) = (model, null, -1, false, _nodes.GetBucket(model));
        var group = slice / RendezvousHashing.GetGroupSize(model);
        if (group == _group) return;
        _group = group;
        _groupDigest = RendezvousHashing.ComputeOrderDigest(
            _nodes.View.EpochSalt, RendezvousHashing.GetGroupKey(model, slice));
        OwnScore = RendezvousHashing.ComputeScore(_groupDigest, _ownDigest, _ownWeight);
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
        int others = 0, full = 0, fitting = 0;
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
            if (PlacementOrder.IsFitting(_keys[i])) fitting++;
            _eligible[i] = true;
        }
        var count = new FetchCandidateRank(0, others, full) { Fitting = fitting };
        return _byLocation?.RankSelf(count)
            ?? count with { Rank = RendezvousHashing.GetRank(_ownKey, _nodes.Self, _keys, _candidates, _eligible) };
    }

    /// <summary>
    /// Finds the nodes ahead of this one that are working through the model and could store the last counted slice.
    /// Nodes on probation count only as far as their claims would. Call <see cref="SelectGroup"/> for the slice first.
    /// </summary>
    public WorkersAhead FindWorkersAhead(ModelReplicaCounter tally, SliceReplicaTally count, long bytes)
    {
        if (!_scored) ScoreAll();
        var own = (GetCrowding(_nodes.Self), _ownKey, _nodes.Self);
        var (workers, percent, onProbation, sharesDomain) = (0, 0, 0, false);
        for (var i = 0; i < Order.Shares.Count; i++)
        {
            var (node, share) = (Order.Shares.Keys[i], Order.Shares.Values[i]);
            if (node == _nodes.Self || !WillContinue(node, share, count.Urgency, bytes)) continue;
            if ((GetCrowding(node), Order.GetKey(node), node).CompareTo(own) > 0) continue;
            if (_nodes.OnProbation[node] && ++onProbation > tally.ProbationLeft) continue;
            workers++;
            percent += 100 * share.Slices + share.ClaimedPercent;
            sharesDomain |= _nodes.Self >= 0 && _nodes.Domains[node].AsSpan().ContainsAny(_nodes.Domains[_nodes.Self]);
        }
        // Two nodes in one failure domain would split one copy between them, however many copies are needed.
        return new WorkersAhead(sharesDomain ? Math.Max(workers, count.Need) : workers, percent / 100);
    }

    private bool WillContinue(int node, ModelShare share, RepairUrgency urgency, long bytes)
    {
        // A large model takes a home computer several days, so a repair that is not urgent waits out its nights.
        var presence = urgency >= RepairUrgency.U2 ? NodeOnlineStatus.Recent : NodeOnlineStatus.Present;
        return share.IdleMs <= _nodes.Timings.GetAcquireDelays(urgency).ClaimTtlMs && _nodes.Presences[node] <= presence
            && _nodes.Nodes[node] is { Draining: false, AcceptsNothingNew: false } member && member.FreeBytes >= bytes
            && MayTake(node);
    }

    private ExceededLocationLimits GetCrowding(int node) =>
        _nodes.Locations?.GetCrowding(node) ?? ExceededLocationLimits.None;

    /// <summary>
    /// Returns the highest-ranked node, possibly this one, that could store the last counted model slice, or -1. Call
    /// <see cref="SelectGroup"/> for it first. <paramref name="freeBytes"/> is each node's remaining space, by index.
    /// </summary>
    public int FindFirst(long bytes, long[] freeBytes)
    {
        if (!_scored) ScoreAll();
        var self = _nodes.Self;
        var first = (Crowding: ExceededLocationLimits.Both, Key: ulong.MaxValue, Node: int.MaxValue);
        if (self >= 0 && IsCandidate(self)) Consider(self, _ownKey);
        for (var i = 0; i < _candidates.Length; i++) Consider(_candidates[i], _keys[i]);
        return first.Node == int.MaxValue ? -1 : first.Node;

        void Consider(int node, ulong key)
        {
            if (freeBytes[node] < bytes || !MayTake(node)) return;
            var place = (GetCrowding(node), key, node);
            if (place.CompareTo(first) < 0) first = place;
        }
    }

    /// <summary>Returns this node's pseudo-random extra delay before fetching a model slice.</summary>
    public long GetJitterMs(int slice, long boundMs) =>
        RendezvousHashing.GetJitterMs(_groupDigest, _ownDigest, slice, boundMs);

    /// <summary>
    /// Returns a slice's place in the order in which this node fetches the current model. Each node starts at a
    /// different group and wraps around, so it takes one run, and nodes that start together duplicate different slices.
    /// </summary>
    public int GetPosition(int slice)
    {
        var (slices, size) = (_entry!.Slices, RendezvousHashing.GetGroupSize(_entry));
        var group = RendezvousHashing.Draw(Order.Digest, _ownDigest) % (ulong)((slices + size - 1) / size);
        return (slice - (int)group * size + slices) % slices;
    }

    /// <summary>Whether a node may fetch the model slice, so that lower-ranked nodes wait for it.</summary>
    public bool IsCandidate(int node) =>
        _nodes.FreeBytes[node] >= 0 && !_nodes.OnProbation[node] && !_nodes.Nodes[node].BreaksClaims;

    private bool MayTake(int node) =>
        !_nodes.IsHolding(node) && !_nodes.IsIdle(node) && _nodes.FindOccupiedConflict(node, out _) < 0 &&
        !_nodes.Declines.IsDeclined(node, _entry!) && _nodes.FollowsBucket(node, _bucket);

    private void ScoreAll()
    {
        _scored = true;
        for (var i = 0; i < _candidates.Length; i++) _keys[i] = Order.GetKey(_candidates[i]);
        _ownKey = _nodes.Self >= 0 ? Order.GetKey(_nodes.Self) : Order.GetNewcomerKey(OwnModelScore, _ownFreeBytes);
        _byLocation?.Sort(_ownKey);
    }
}
