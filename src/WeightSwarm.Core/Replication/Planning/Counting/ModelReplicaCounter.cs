using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>Whether a node's replica counts towards the target, and if not, why.</summary>
internal enum ReplicaCountingDecision : byte
{
    NotHolding, Counted, NoRecord, Lost, OverGrace, Duplicate, Probation, FailedAudit, Standing, Unlocated, Unchecked,
}

/// <summary>Whether a fetch claim counts as a replica in progress, and if not, why.</summary>
internal enum FetchClaimStatus : byte
{
    Counted, Holds, NoRecord, Absent, Stalled, Overdue, Disproved, Broken, Standing,
}

/// <summary>The replica counts of one model slice.</summary>
/// <param name="Counts">The existing replicas and those in progress.</param>
/// <param name="Need">Number of additional replicas needed.</param>
/// <param name="NeedBeforeClaims"><c>Need</c> if fetches in progress are ignored.</param>
/// <param name="Urgency">How urgently the additional replicas are needed.</param>
/// <param name="UrgencyBeforeClaims"><c>Urgency</c> if fetches in progress are ignored.</param>
/// <param name="Holders">Number of nodes that advertise the slice, however long ago they were seen.</param>
/// <param name="Sources">Number of present nodes that can supply the slice, from a replica or from their trash.</param>
/// <param name="ShortestAbsenceMs">Time since the most recently seen holder was seen.</param>
internal readonly record struct SliceReplicaTally(
    ReplicaCounts Counts, int Need, int NeedBeforeClaims, RepairUrgency Urgency, RepairUrgency UrgencyBeforeClaims,
    int Holders, int Sources, long ShortestAbsenceMs)
{
    /// <summary>
    /// The counts from which the need follows. They differ from <see cref="Counts"/> only under
    /// <see cref="PlannerNodeTable.PlacesOnUnlocated"/>.
    /// </summary>
    public ReplicaCounts Placed { get; init; } = Counts;

    /// <summary>Number of replicas that would count if the unlocated nodes were known to be apart.</summary>
    public int Unlocated { get; init; }

    /// <summary>Number of replicas that the planner still treats as online, although their volume is missing.</summary>
    public int JustUnmounted { get; init; }

    /// <summary>Whether no copy is left to restore from, not even one that does not count.</summary>
    public bool IsLost { get; init; }

    /// <summary>Whether the only copies are on other nodes that do not serve them, or have never proved them.</summary>
    public bool IsWithheld { get; init; }

    /// <summary>Number of replicas that exist or are being fetched.</summary>
    public int Copies => Counts.Durable + Unlocated + Counts.Claims;

    /// <summary>The <see cref="Copies"/> that no owner is giving up, by which slices compete for space.</summary>
    public int StayingCopies => Copies - Counts.Durable + Counts.StayingDurable;

    /// <summary>Whether an owner wants the space of one of the replicas back.</summary>
    public bool IsLeaving => Counts.StayingDurable < Counts.Durable;
}

/// <summary>
/// Counts the replicas of one model, a slice at a time, without allocating per slice. Only one replica counts per
/// failure domain, so trusted and recently seen holders are considered first.
/// </summary>
internal sealed class ModelReplicaCounter
{
    private const int HolderBits = 24;

    private readonly PlannerNodeTable _nodes;
    private readonly int _target;
    private readonly UntrustedNodeReplicaLimit _limit;
    private readonly int[] _nodeIndexes;
    private readonly ReplicaCountingDecision[] _statuses;
    private readonly int[] _order;
    private readonly List<(FetchClaim Claim, int Node)> _valid = [];
    private readonly CountedSlice.Results _results;
    private Predicate<(FetchClaim Claim, int Node)>? _doesNotFit, _isOnProbation;
    // The state of the count that is in progress.
    private SliceMarks _marks;
    private int _physical, _holders, _sources, _located, _unlocated, _justUnmounted, _withheld, _ordinary;
    private long _shortestAbsence;

    public ModelReplicaCounter(PlannerNodeTable nodes, ModelView model)
    {
        _nodes = nodes;
        Model = model;
        _target = model.GetTarget(nodes.View.Policy);
        _limit = new UntrustedNodeReplicaLimit(nodes, model, _target);
        _nodeIndexes = new int[model.Holders.Length];
        _statuses = new ReplicaCountingDecision[model.Holders.Length];
        _order = new int[model.Holders.Length];
        _results = new CountedSlice.Results(this, _statuses, _valid, _limit);
        for (var i = 0; i < _nodeIndexes.Length; i++)
        {
            _nodeIndexes[i] = nodes.Find(model.Holders[i].Node);
            _order[i] = GetPrecedence(i) << HolderBits | i;
        }
        // Holders are ordered by node id, so the index breaks ties.
        Array.Sort(_order);
        for (var i = 0; i < _order.Length; i++) _order[i] &= (1 << HolderBits) - 1;
    }

    public ModelView Model { get; }

    /// <summary>Each holder's index in the <see cref="PlannerNodeTable"/>; -1 for an unknown node.</summary>
    public ReadOnlySpan<int> NodeIndexes => _nodeIndexes;

    /// <summary>
    /// Counts the replicas of a slice, which makes every earlier <see cref="CountedSlice"/> of the same table stale.
    /// <paramref name="withOwnClaim"/> is whether to count the replica that this node is fetching.
    /// </summary>
    public CountedSlice Count(int slice, bool withOwnClaim)
    {
        _marks = _nodes.StartSlice(_target);
        _limit.StartSlice(slice, _marks);
        var (counted, withUnlocated) = CountHolders(slice);
        var counts = _nodes.PlacesOnUnlocated ? withUnlocated : counted;
        CountClaims(slice, ReplicaDeficitCalculator.GetClass(counts), withOwnClaim);
        var claimed = counts with { Claims = _valid.Count };
        var need = ReplicaDeficitCalculator.ComputeNeed(claimed);
        var before = ReplicaDeficitCalculator.ComputeNeed(counts);
        // PoorSpread needs a candidate that stays on for a day, which a small network may not have.
        var physical = _nodes.View.IsSmall ? 0 : _physical;
        _results.Tally = new SliceReplicaTally(
            counted with { Claims = _valid.Count }, need, before,
            ReplicaDeficitCalculator.GetUrgency(claimed, need, physical),
            ReplicaDeficitCalculator.GetUrgency(counts, before, physical), _holders, _sources, _shortestAbsence)
        {
            Placed = claimed,
            JustUnmounted = _justUnmounted,
            Unlocated = withUnlocated.Durable - counted.Durable,
            IsLost = _sources + _ordinary + _withheld == 0,
            IsWithheld = _sources + _ordinary == 0 && _withheld > 0,
        };
        _results.ReliesOnUnlocated = _located == 0 && _unlocated > 0;
        return new CountedSlice(_results, _marks, slice);
    }

    /// <summary>Returns all fetch claims for a slice, whether or not they count.</summary>
    public ReadOnlySpan<FetchClaim> GetClaims(int slice)
    {
        var low = Model.Claims.LowerBound(slice, claim => claim.Slice);
        var end = low;
        while (end < Model.Claims.Length && Model.Claims[end].Slice == slice) end++;
        return Model.Claims.AsSpan()[low..end];
    }

    /// <summary>Decides whether a node's announced fetch can be expected to finish. Ignores failure domains.</summary>
    public FetchClaimStatus EvaluateClaim(SliceMarks marks, FetchClaim claim, int node, RepairUrgency urgency) =>
        node < 0 ? FetchClaimStatus.NoRecord
        : marks.IsHolding(node) ? FetchClaimStatus.Holds
        : EvaluateClaim(claim, node, urgency);

    private FetchClaimStatus EvaluateClaim(FetchClaim claim, int node, RepairUrgency urgency) =>
        !_nodes.Nodes[node].IsCounted ? FetchClaimStatus.Standing
        : _nodes.Presences[node] != NodeOnlineStatus.Present ? FetchClaimStatus.Absent
        : _nodes.Nodes[node].BreaksClaims ? FetchClaimStatus.Broken
        : claim.IsDisproved ? FetchClaimStatus.Disproved
        : _nodes.Now.MonotonicMs - claim.ProgressAtMs > _nodes.Timings.GetFetchDelays(urgency).ClaimTtlMs
            ? FetchClaimStatus.Stalled
        : _nodes.Now.MonotonicMs - claim.StartedMs > _nodes.Timings.GetFetchDelays(urgency).MaxFetchMs
            ? FetchClaimStatus.Overdue
        : FetchClaimStatus.Counted;

    /// <summary>Returns a seven-bit sort key. Holders with a lower one are counted first.</summary>
    private int GetPrecedence(int holder)
    {
        var node = _nodeIndexes[holder];
        if (node < 0) return 1 << 6;
        return (_nodes.OnProbation[node] ? 1 << 5 : 0) | (CountsLast(holder) ? 1 << 4 : 0)
            | (int)_nodes.Presences[node] << 1 | (_nodes.Nodes[node].IsUnlocated ? 1 : 0);
    }

    private (ReplicaCounts Counted, ReplicaCounts WithUnlocated) CountHolders(int slice)
    {
        ReplicaCounts counted = new() { Target = _target }, withUnlocated = counted;
        _physical = _holders = _sources = _located = _unlocated = _justUnmounted = _withheld = _ordinary = 0;
        _shortestAbsence = long.MaxValue;
        // Among equally present replicas in one failure domain, prefer one that is staying and available.
        for (int start = 0, end; start < _order.Length; start = end)
        {
            end = FindGroupEnd(start);
            var hasSkipped = false;
            foreach (var holder in _order.AsSpan(start, end - start))
                if (IsLeaving(holder, slice) || IsAway(holder, slice)) hasSkipped = true;
                else Tally(holder, slice, stays: 1);
            if (!hasSkipped) continue;
            foreach (var holder in _order.AsSpan(start, end - start))
                if (IsLeaving(holder, slice)) Tally(holder, slice, stays: 0);
                else if (IsAway(holder, slice)) Tally(holder, slice, stays: 1);
        }
        return (counted, withUnlocated);

        void Tally(int holder, int slice, int stays)
        {
            var status = EvaluateCopy(holder, slice);
            if (status is not (ReplicaCountingDecision.Counted or ReplicaCountingDecision.Unlocated)) return;
            var one = CountOne(holder, slice, stays);
            withUnlocated = withUnlocated.Add(one);
            if (status == ReplicaCountingDecision.Unlocated) return;
            counted = counted.Add(one);
            if (IsAway(holder, slice)) _justUnmounted += one.Online;
            if (stays > 0 && !IsOnProbation(holder)) _limit.AddTrusted(one.Expected > 0);
        }
    }

    private ReplicaCounts CountOne(int holder, int slice, int stays)
    {
        var (node, presence) = (_nodeIndexes[holder], GetPresence(holder, slice));
        var one = new ReplicaCounts { Durable = 1, StayingDurable = stays };
        if (presence > NodeOnlineStatus.Recent) return one;
        one = one with { Recent = 1, StayingRecent = stays };
        if (presence <= NodeOnlineStatus.Online) return one with { Online = 1 };
        if (_nodes.InCorrelatedFailure[node]) return one with { Correlated = 1 };
        return _nodes.Nodes[node].IsAwayAsUsual(_nodes.Now) && !IsAway(holder, slice) ? one with { Sleeping = 1 } : one;
    }

    private bool IsOnProbation(int holder) => _nodeIndexes[holder] >= 0 && _nodes.OnProbation[_nodeIndexes[holder]];

    private bool CountsLast(int holder) => _nodeIndexes[holder] >= 0 && _nodes.Nodes[_nodeIndexes[holder]].CountsLast;

    private int FindGroupEnd(int start)
    {
        var end = start + 1;
        while (end < _order.Length && GetPresence(_order[end]) == GetPresence(_order[start]) &&
            IsOnProbation(_order[end]) == IsOnProbation(_order[start]) &&
            CountsLast(_order[end]) == CountsLast(_order[start]))
            end++;
        return end;
    }

    private NodeOnlineStatus GetPresence(int holder) =>
        _nodeIndexes[holder] < 0 ? NodeOnlineStatus.Lost : _nodes.Presences[_nodeIndexes[holder]];

    /// <summary>
    /// Returns a replica's online status, based on how long its node has been away or its disk unavailable,
    /// whichever is longer.
    /// </summary>
    public NodeOnlineStatus GetPresence(int holder, int slice)
    {
        var node = GetPresence(holder);
        if (!IsAway(holder, slice)) return node;
        var volume = PlannerNodeTable.GetPresence(GetAwayMs(holder), _nodes.Timings);
        return volume > node ? volume : node;
    }

    /// <summary>Whether the node reports that the volume with this model slice is unavailable.</summary>
    public bool IsAway(int holder, int slice) =>
        !Model.Holders[holder].Unavailable.IsEmpty && Model.Holders[holder].Unavailable.Contains(slice);

    /// <summary>Returns how long a node's storage volume has been unavailable, at least 1 ms.</summary>
    public long GetAwayMs(int holder)
    {
        var awayMs = _nodes.Now.UnixMs - Model.Holders[holder].UnavailableSinceMs;
        // A date from a clock that was ahead must not keep a missing volume counted until that date.
        return awayMs < -_nodes.Timings.ClockSkewMs ? -awayMs : Math.Max(1, awayMs);
    }

    /// <summary>Whether a replica is to be deleted. It counts as durable until then, but needs replacing.</summary>
    public bool IsLeaving(int holder, int slice)
    {
        var isDraining = _nodeIndexes[holder] >= 0 && _nodes.Nodes[_nodeIndexes[holder]].Draining;
        return isDraining || Model.Holders[holder].Releasing.Contains(slice);
    }

    private ReplicaCountingDecision EvaluateCopy(int holder, int slice)
    {
        var holding = Model.Holders[holder];
        var node = _nodeIndexes[holder];
        if (!holding.Verified.Contains(slice))
        {
            if (holding.Trash.Contains(slice)) CountTrash(node);
            return _statuses[holder] = ReplicaCountingDecision.NotHolding;
        }
        _holders++;
        if (node < 0)
        {
            var isOverLimit = _nodes.View.OverLimit.ContainsKey(holding.Node) && !IsAway(holder, slice);
            if (isOverLimit) _ordinary++;
            return _statuses[holder] =
                isOverLimit ? ReplicaCountingDecision.Standing : ReplicaCountingDecision.NoRecord;
        }
        _marks.MarkHolding(node);
        // A replica that failed an audit is not a source either.
        if (GetFailedAuditMs(holder, slice) > 0) return _statuses[holder] = ReplicaCountingDecision.FailedAudit;
        var absent = IsAway(holder, slice) ? Math.Max(GetAwayMs(holder), _nodes.AwayMs[node]) : _nodes.AwayMs[node];
        _shortestAbsence = Math.Min(_shortestAbsence, absent);
        if (absent == 0 && node != _nodes.Self) _sources++;
        CountExisting(holder, slice);
        return _statuses[holder] = ApplyCountingRules(holder, GetPresence(holder, slice), IsLeaving(holder, slice));
    }

    /// <summary>
    /// Counts a copy that may still exist, whether or not it counts towards the target. A pause or a silence never
    /// makes a copy lost, however long it lasts. This node can read its own copy during a pause.
    /// </summary>
    private void CountExisting(int holder, int slice)
    {
        var node = _nodes.Nodes[_nodeIndexes[holder]];
        var isSelf = _nodeIndexes[holder] == _nodes.Self;
        var offlineMs = isSelf ? 0 : node.GetAbsentMs(_nodes.Now);
        if (Math.Max(offlineMs, IsAway(holder, slice) ? GetAwayMs(holder) : 0) > _nodes.Timings.GraceMs) return;
        var isWithheld = node.IsPaused || node.Silence is not null || Model.Holders[holder].IsUnchecked;
        if (isWithheld && !isSelf) _withheld++;
        else _ordinary++;
    }

    /// <summary>Returns when a replica failed this node's audit, in Unix milliseconds, or 0.</summary>
    public long GetFailedAuditMs(int holder, int slice)
    {
        var failed = _nodes.View.FailedAudits;
        return failed.IsEmpty ? 0
            : failed.GetValueOrDefault(new ReplicaKey(Model.Holders[holder].Node, Model.Entry.ModelId, slice));
    }

    private void CountTrash(int node)
    {
        if (node < 0) return;
        _holders++;
        _shortestAbsence = Math.Min(_shortestAbsence, _nodes.AwayMs[node]);
        // This includes the local node, which can restore a slice from its own trash.
        if (_nodes.AwayMs[node] == 0) _sources++;
    }

    private ReplicaCountingDecision ApplyCountingRules(int holder, NodeOnlineStatus presence, bool isLeaving)
    {
        var node = _nodeIndexes[holder];
        if (presence == NodeOnlineStatus.Lost) return ReplicaCountingDecision.Lost;
        if (presence == NodeOnlineStatus.OverGrace) return ReplicaCountingDecision.OverGrace;
        if (!_nodes.Nodes[node].IsCounted) return ReplicaCountingDecision.Standing;
        if (Model.Holders[holder].IsUnchecked) return ReplicaCountingDecision.Unchecked;
        if (_nodes.OnProbation[node] && _limit.Remaining <= 0) return ReplicaCountingDecision.Probation;
        if (!isLeaving) _physical++;
        if (_marks.FindCountedConflict(node, out _) >= 0) return ReplicaCountingDecision.Duplicate;
        _marks.MarkCounted(node);
        // A departing replica leaves its failure domain open for the replacement.
        if (!isLeaving) _marks.MarkOccupied(node);
        if (!TryAddLocation(node)) return ReplicaCountingDecision.Unlocated;
        if (_nodes.OnProbation[node]) _limit.Add();
        return ReplicaCountingDecision.Counted;
    }

    /// <summary>Applies the rule of <see cref="FailureDomains.TryOccupy"/> for unlocated nodes.</summary>
    private bool TryAddLocation(int node)
    {
        var isFirst = _located + _unlocated == 0;
        if (_nodes.Nodes[node].IsUnlocated)
        {
            _unlocated++;
            return isFirst;
        }
        _located++;
        return isFirst || _located > 1;
    }

    private void CountClaims(int slice, RepairUrgency urgency, bool withOwnClaim)
    {
        _valid.Clear();
        AddUncheckedCopies(slice, urgency);
        if (Model.Claims.IsEmpty && _valid.Count == 0) return;
        foreach (var claim in GetClaims(slice))
        {
            if (!withOwnClaim && claim.Node == _nodes.View.Self) continue;
            var node = _nodes.Find(claim.Node);
            var status = EvaluateClaim(_marks, claim, node, urgency);
            if (status == FetchClaimStatus.Counted) _valid.Add((claim, node));
            // Do not wait for the turn of a node that has already let its claim lapse.
            else if (status is FetchClaimStatus.Stalled or FetchClaimStatus.Overdue or FetchClaimStatus.Disproved)
                _marks.MarkStalled(node);
        }
        if (_valid.Count > 1) _valid.Sort(static (a, b) => a.Claim.IsBetterThan(b.Claim) ? -1 : a == b ? 0 : 1);
        // Compute the limit before the claims of established nodes mark them as occupied.
        if (_valid.Exists(_isOnProbation ??= claim => _nodes.OnProbation[claim.Node])) _limit.GetMax();
        _valid.RemoveAll(_doesNotFit ??= DoesNotFit);
    }

    /// <summary>
    /// Counts each copy that awaits its first audit as a fetch claim, so that nobody replaces it meanwhile. Its
    /// lifetime starts once every node has had its turn to ask. It has the worst score, so that it cancels no running
    /// fetch.
    /// </summary>
    private void AddUncheckedCopies(int slice, RepairUrgency urgency)
    {
        for (var holder = 0; holder < _statuses.Length; holder++)
        {
            if (_statuses[holder] != ReplicaCountingDecision.Unchecked) continue;
            if (IsAway(holder, slice) || IsLeaving(holder, slice)) continue;
            var (holding, node) = (Model.Holders[holder], _nodeIndexes[holder]);
            var startMs = holding.UncheckedSinceMs!.Value + _nodes.View.AuditTurnsMs;
            var claim = new FetchClaim(holding.Node, slice, Score: ulong.MaxValue, ProgressPercent: 100, startMs);
            if (EvaluateClaim(claim, node, urgency) == FetchClaimStatus.Counted) _valid.Add((claim, node));
        }
    }

    /// <summary>
    /// Returns true if a fetch does not count, because its failure domain already has a replica or the limit on
    /// untrusted nodes is reached. Otherwise counts it as a replica there, which affects later fetches.
    /// </summary>
    private bool DoesNotFit((FetchClaim Claim, int Node) claim)
    {
        if (_marks.FindOccupiedConflict(claim.Node, out _) >= 0) return true;
        if (_nodes.OnProbation[claim.Node])
        {
            var isOneTooMany = _limit.Remaining <= 0;
            _limit.Add();
            if (isOneTooMany) return true;
        }
        _marks.MarkOccupied(claim.Node);
        _marks.MarkHolding(claim.Node);
        return false;
    }
}
