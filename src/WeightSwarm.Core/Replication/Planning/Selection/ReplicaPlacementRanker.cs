using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks this node among the candidates to store a model slice. A candidate is reachable, trusted, accepts new data and
/// has space. It does not already store, fetch or decline the slice, and shares no failure domain with a replica.
/// <para>The members refer to the <i>current slice</i>, which <see cref="SelectGroup"/> sets. Those that depend on its
/// replicas also take its count or its marks. The <see cref="PlacementOrder"/> is computed once per model, and the rank
/// once per run of slices with the same holders.</para>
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
    private CatalogueEntry? _entry;
    private PlacementOrder? _order;
    private ulong _groupDigest, _groupScore, _ownKey;
    private int _group = -1;
    private bool _scored;
    // The latest ranking, what it was computed for, and the bytes counted since that are not yet in _requested.
    private (FetchCandidateRank Rank, long Bytes, (int, NodeExclusionKind)[] Exclusions)? _ranked;
    private Int128 _requestedOfEligible;

    public ReplicaPlacementRanker(PlannerNodeTable nodes, LocalPlannerInput own)
    {
        _nodes = nodes;
        // Never wait for the turn of nodes on probation, which cost nothing to create by the thousand, or of nodes that
        // claim without fetching.
        _candidates = [.. Enumerable.Range(0, nodes.Count).Where(n => n != nodes.Self && nodes.IsInLine(n))];
        _keys = new ulong[_candidates.Length];
        _eligible = new bool[_candidates.Length];
        _requested = new Int128[_candidates.Length];
        _byLocation = nodes.HasLocations ? new LocationAwareRanking(_candidates, _keys, _eligible, nodes.Self) : null;
        _ownDigest = RendezvousHashing.ComputeNodeDigest(nodes.View.Self);
        // Use the published weight so that all nodes agree on the order, and the local one only until there is a
        // record.
        _ownWeight = nodes.Self >= 0 ? nodes.Weights[nodes.Self] : RendezvousHashing.GetWeight(own.FreeBytes);
        _ownFreeBytes = own.FreeBytes;
    }

    /// <summary>
    /// Estimates how many bytes of the slices passed to <see cref="Count"/> other nodes can store. Each node is assumed
    /// to take every slice that it is eligible for, up to 3/4 of its free space.
    /// </summary>
    public Int128 OthersUsableBytes
    {
        get
        {
            AddUpRequested();
            Int128 sum = 0;
            for (var i = 0; i < _candidates.Length; i++)
                sum += GetUsableBytes(_nodes.FreeBytes[_candidates[i]], _requested[i]);
            return sum;
        }
    }

    /// <summary>Returns how many of the requested bytes a node with this free space can be relied on to take.</summary>
    public static Int128 GetUsableBytes(long freeBytes, Int128 requested) =>
        Int128.Min(requested, (Int128)freeBytes * 3 / 4);

    /// <summary>
    /// The score of this node's claim on the current slice. A node that has the files wins every race, also against
    /// daemons that do not know of shared files.
    /// </summary>
    public ulong OwnScore => Order.Shares(_nodes.Self) ? 0 : _groupScore;

    /// <summary>The bytes of the current slice that this node has on its disk for other models.</summary>
    public long OwnLinkableBytes =>
        Order.Shares(_nodes.Self) && Order.Sharers[_nodes.Self].Work is null ? Order.GetSharedBytes(_nodes.Self) : 0;

    /// <summary>Whether others have files of the current model's slice for another model, but not this node.</summary>
    public bool IsSharedOnlyElsewhere(int slice) => Order.Sharers.Values.Any(sharer => sharer.Shares(slice))
        && Order.Sharers.GetValueOrDefault(_nodes.Self)?.Shares(slice) != true;

    /// <summary>This node's rendezvous score for the whole model.</summary>
    public ulong OwnModelScore => RendezvousHashing.ComputeScore(Order.Digest, _ownDigest, _ownWeight);

    /// <summary>Whether this node has recently made progress in fetching the current slice's model.</summary>
    public bool IsWorking => Order.IsWorking(_nodes.Self);

    private PlacementOrder Order => _order ??= new PlacementOrder(_nodes, _entry!);

    /// <summary>
    /// Selects the slice that the other members refer to. Cheap within a group of consecutive slices.
    /// </summary>
    public void SelectGroup(CatalogueEntry model, int slice)
    {
        if (model.ModelId != _entry?.ModelId)
        {
            (_entry, _group) = (model, -1);
            (_order, _scored) = (null, false);
        }
        if (Order.SelectSlice(slice)) _scored = false;
        var group = slice / RendezvousHashing.GetGroupSize(model);
        if (group == _group) return;
        _group = group;
        _groupDigest = RendezvousHashing.ComputeOrderDigest(
            _nodes.View.EpochSalt, RendezvousHashing.GetGroupKey(model, slice));
        _groupScore = RendezvousHashing.ComputeScore(_groupDigest, _ownDigest, _ownWeight);
    }

    /// <summary>
    /// Returns this node's rank for the current slice, and adds the slice to <see cref="OthersUsableBytes"/>.
    /// </summary>
    public FetchCandidateRank Count(SliceMarks marks, long bytes)
    {
        var rank = Peek(marks, bytes);
        _requestedOfEligible += bytes;
        return rank;
    }

    private void AddUpRequested()
    {
        if (_requestedOfEligible == 0) return;
        for (var i = 0; i < _candidates.Length; i++)
            if (_eligible[i])
                _requested[i] += _requestedOfEligible;
        _requestedOfEligible = 0;
    }

    /// <summary>Returns this node's rank among the nodes that could store the current slice, given its size.</summary>
    public FetchCandidateRank Peek(SliceMarks marks, long bytes)
    {
        if (!_scored) ScoreAll();
        if (_ranked is not { } known || known.Bytes != bytes || !marks.Exclusions.SequenceEqual(known.Exclusions))
            _ranked = known = (Rank(marks, bytes), bytes, marks.Exclusions.ToArray());
        return known.Rank;
    }

    private FetchCandidateRank Rank(SliceMarks marks, long bytes)
    {
        AddUpRequested();
        int others = 0, full = 0, fitting = 0;
        for (var i = 0; i < _candidates.Length; i++)
        {
            var node = _candidates[i];
            _eligible[i] = false;
            if (!MayTake(marks, node)) continue;
            if (_nodes.FreeBytes[node] < bytes)
            {
                full++;
                continue;
            }
            others++;
            if (PlacementOrder.IsFitting(_keys[i])) fitting++;
            _eligible[i] = true;
        }
        var rank = new FetchCandidateRank(0, others, full) { Fitting = fitting };
        if (Order.Sharers.Count > 0) rank = CountSharersAhead(marks, rank, bytes);
        return _byLocation?.RankSelf(rank, marks.Locations!)
            ?? rank with { Rank = RendezvousHashing.GetRank(_ownKey, _nodes.Self, _keys, _candidates, _eligible) };
    }

    private FetchCandidateRank CountSharersAhead(SliceMarks marks, FetchCandidateRank rank, long bytes)
    {
        var own = (marks.GetCrowding(_nodes.Self), _ownKey, _nodes.Self);
        // In a new network every node is on probation, and none has a place in line.
        bool IsInLine(int node) => rank.Others == 0 || _nodes.IsInLine(node);
        bool CanStore(int node) => _nodes.FreeBytes[node] >= bytes && MayTake(marks, node);
        bool RanksAhead(int node) => (marks.GetCrowding(node), Order.GetKey(node), node).CompareTo(own) < 0;
        var ahead = Order.Sharers.Keys.Where(node => IsInLine(node) && CanStore(node) && RanksAhead(node)).ToList();
        return rank with { SharersAhead = ahead.Count(Order.Shares), ModelSharersAhead = ahead.Count };
    }

    /// <summary>
    /// Finds the nodes that outrank this one for the current slice and are already fetching its model. Untrusted nodes
    /// are included only up to the <see cref="UntrustedNodeReplicaLimit"/>.
    /// </summary>
    public HigherRankedFetchers FindWorkersAhead(CountedSlice counted, long bytes)
    {
        var (tally, marks) = (counted.Tally, counted.Marks);
        if (!_scored) ScoreAll();
        var own = (marks.GetCrowding(_nodes.Self), _ownKey, _nodes.Self);
        var (workers, sharers, percent, onProbation, sharesDomain) = (0, 0, 0, 0, false);
        for (var i = 0; i < Order.Work.Count; i++)
        {
            var (node, progress) = (Order.Work.Keys[i], Order.Work.Values[i]);
            if (node == _nodes.Self || !WillContinue(marks, node, progress, tally.Urgency, bytes)) continue;
            if ((marks.GetCrowding(node), Order.GetKey(node), node).CompareTo(own) > 0) continue;
            if (Order.MayYield(node, to: _nodes.Self)) continue;
            if (_nodes.OnProbation[node] && ++onProbation > counted.ProbationLeft) continue;
            workers++;
            if (Order.Shares(node)) sharers++;
            percent += 100 * progress.Slices + progress.ClaimedPercent;
            sharesDomain |= _nodes.Self >= 0 && _nodes.Domains[node].AsSpan().ContainsAny(_nodes.Domains[_nodes.Self]);
        }
        // Two nodes in one failure domain would split one copy between them, however many copies are needed.
        return new HigherRankedFetchers(
            sharesDomain ? Math.Max(workers, tally.Need) : workers, percent / 100,
            sharers > 0 ? 1 : GetMinForLastCopy(counted.Model), HaveFiles: sharers > 0 && sharers >= tally.Need);
    }

    // A new model among friends leaves through one home's uplink, so a second worker would only split the copy.
    private int GetMinForLastCopy(ModelView model) =>
        _nodes.View.IsSmall && _nodes.Now.UnixMs - model.AddedMs < _nodes.Timings.RecentMs ? 1 : 2;

    /// <summary>
    /// Whether this node should abandon a model that it has just started fetching, because enough higher-ranked nodes
    /// are making complete copies. If it abandoned only contested slices, the copy would be split across nodes.
    /// </summary>
    public bool HasLostRace(CountedSlice counted, long bytes)
    {
        var (tally, marks) = (counted.Tally, counted.Marks);
        var progress = Order.Progress.GetValueOrDefault(_nodes.Self);
        if (_entry!.Slices == 1 || progress is not { Slices: 0, StartedMs: { } since }
            || _nodes.Now.MonotonicMs - since > FetchCandidateRank.PassesToBeSeen * _nodes.Timings.PlanMs)
            return false;
        var own = (marks.GetCrowding(_nodes.Self), Order.GetKey(_nodes.Self), _nodes.Self);
        bool IsRival(int node) => node != _nodes.Self && _nodes.IsInLine(node) && Order.CanFinish(node)
            && !Order.MayYield(node, to: _nodes.Self);
        bool RanksAhead(int node) => (marks.GetCrowding(node), Order.GetKey(node), node).CompareTo(own) < 0;
        bool HasClaim(int node) => counted.ValidClaims.Any(claim => claim.Node == node);
        var urgency = tally.UrgencyBeforeClaims;
        var rivals = Order.Progress.Where(one => IsRival(one.Key) && RanksAhead(one.Key))
            .Where(one => HasClaim(one.Key) || WillContinue(marks, one.Key, one.Value, urgency, bytes))
            .ToList();
        var wanted = Math.Max(
            tally.NeedBeforeClaims, urgency == RepairUrgency.LastCopy ? GetMinForLastCopy(counted.Model) : 1);
        return rivals.Count >= wanted && rivals.Exists(rival => rival.Value.StartedMs >= since);
    }

    private bool WillContinue(
        SliceMarks marks, int node, ModelFetchProgress progress, RepairUrgency urgency, long bytes)
    {
        // A large model takes a home computer several days, so a repair that is not urgent waits out its nights.
        var presence = urgency >= RepairUrgency.BelowTarget && !_nodes.View.IsSmall
            ? NodeOnlineStatus.Recent : NodeOnlineStatus.Present;
        // A node reserves space for a slice while it links the files, and then gets that space back.
        if (2 * Order.GetSharedBytes(node) >= bytes) bytes = 0;
        return progress.IdleMs <= _nodes.Timings.GetFetchDelays(urgency).ClaimTtlMs
            && _nodes.Presences[node] <= presence
            && _nodes.Nodes[node] is { Draining: false, AcceptsNothingNew: false } member && member.FreeBytes >= bytes
            && MayTake(marks, node);
    }

    /// <summary>Returns this node's pseudo-random extra delay before fetching a model slice.</summary>
    public long GetJitterMs(int slice, long boundMs) =>
        RendezvousHashing.GetJitterMs(_groupDigest, _ownDigest, slice, boundMs);

    /// <summary>
    /// Returns a slice's position in this node's fetch order. Each node starts at its own first slice and wraps around,
    /// so its slices are contiguous, and nodes that start together copy different slices first. Slices that it can
    /// mostly link precede the others, which may fill its disk.
    /// </summary>
    public int GetPosition(int slice)
    {
        var slices = _entry!.Slices;
        var position = (slice - GetFirstSlice(_entry) + slices) % slices;
        return 2 * OwnLinkableBytes >= _entry.GetSliceBytes(slice) ? position - slices : position;
    }

    private int GetFirstSlice(CatalogueEntry model)
    {
        // Friends that fetch the same slice would ask their one source for some of its pieces twice.
        var makesWholeCopyAmongFriends = _nodes.View.IsSmall && _nodes.Self >= 0 && _ownFreeBytes >= model.Bytes;
        if (makesWholeCopyAmongFriends) return _nodes.Self * Math.Max(1, model.Slices / _nodes.Count) % model.Slices;
        var size = RendezvousHashing.GetGroupSize(model);
        var groups = (model.Slices + size - 1) / size;
        return size * (int)(RendezvousHashing.Draw(Order.Digest, _ownDigest) % (ulong)groups);
    }

    private bool MayTake(SliceMarks marks, int node) =>
        !marks.IsExcluded(node) && !_nodes.Declines.IsDeclined(node, _entry!);

    private void ScoreAll()
    {
        (_scored, _ranked) = (true, null);
        for (var i = 0; i < _candidates.Length; i++) _keys[i] = Order.GetKey(_candidates[i]);
        _ownKey = _nodes.Self >= 0 ? Order.GetKey(_nodes.Self) : Order.GetNewcomerKey(OwnModelScore, _ownFreeBytes);
        _byLocation?.Sort(_ownKey);
    }
}
