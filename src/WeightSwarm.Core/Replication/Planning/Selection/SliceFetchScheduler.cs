using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Decides whether this node fetches each under-replicated model slice now, later or not at all.
/// <para>All nodes notice a shortage at about the same time, so they queue for each slice in placement order
/// (<c>rank</c>). Once the shortage has lasted for a set time (<c>confirm</c>), as many nodes start as there are
/// replicas missing (<c>need</c>). Each further node waits a fixed delay (<c>step</c>) longer than the one before, and
/// stops waiting if enough nodes have announced a fetch:</para>
/// <code>due = firstSeen + confirm + max(0, rank - need + 1) * step + jitter</code>
/// <para><c>confirm</c> gives holders time to return. It is skipped if the replica is needed even then
/// (<see cref="ReplicaDeficit.IsCertain"/>).</para>
/// <para>The wait restarts whenever this node moves up the queue; see <see cref="SliceFetchWaitState"/>. It does not
/// start while enough nodes ahead in the queue are downloading the model (<see cref="HigherRankedFetchers"/>).</para>
/// <para>For urgent repairs, <c>step</c> is shorter than the interval between planner passes, so this node may start
/// before a node ahead of it has planned. That is normally harmless. However, a node whose location already has many
/// replicas (<see cref="LocationReplicaCounts"/>) waits a few more passes, so that nodes elsewhere go first
/// (<see cref="FetchCandidateRank.PassesToYield"/>). For a last replica it waits only as many steps.</para>
/// <para>Only replicas that are part of a whole copy are fetched (<see cref="SliceShare"/>), and a node near the front
/// of the queue for a slice with few replicas reserves space for it. Space is <i>scarce</i> if those replicas would
/// fill more than three quarters of the available space, or if a copy has no space or must span nodes. Then <c>need</c>
/// is 1, and the share decides which node goes first.</para>
/// <para><c>firstSeen</c> is kept only for slices that this node is able to fetch. When a source comes back online or
/// repairs resume after a mass outage, every node therefore restarts its wait, and they do not all fetch at
/// once.</para>
/// </summary>
internal sealed class SliceFetchScheduler(
    PlannerNodeTable nodes, LocalPlannerInput own, ConcurrentFetchLimiter limiter,
    SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> memory, Int128 othersUsableBytes)
{
    public const string ModelTakesNoSlices =
        "this node cannot store more of this model: it is unreadable, no longer shared, or in your own folder";

    /// <summary>A node further back than this in the queue to fetch a model slice reserves no space for it.</summary>
    private const int LastReservingSlot = 16;

    private readonly TimingProfile _timings = nodes.Timings;
    private long _freeBytes = own.FreeBytes, _takenOverBytes;
    private Int128 _reserved, _reservedInLevel;
    private readonly FetchSpaceReservations _reservations = new();
    // By model, the space that its waiting slices need for a moment in order to link their files.
    private readonly SortedDictionary<Hash256, long> _linkBytes = [];
    // The slices that wait only for a place in their sources' queues.
    private readonly List<ReplicaDeficit> _queued = [];
    private bool _spaceIsScarce;

    /// <summary>Under-replicated model slices that this node is waiting to fetch, kept for the next pass.</summary>
    public SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> StillWaiting { get; } = [];

    /// <summary>
    /// The free bytes that are left after <see cref="Decide(List{ReplicaDeficit})"/> has set space aside for missing
    /// replicas; 0 if space is scarce.
    /// </summary>
    public long SpareBytes => _spaceIsScarce ? 0
        : (long)Int128.Max(0, _freeBytes - Int128.Max(_reserved + _reservedInLevel, _reservations.ReservedBytes));

    /// <summary>Returns one plan step per under-replicated model slice, in order of repair priority.</summary>
    public List<ReplicationPlanStep> Decide(List<ReplicaDeficit> deficits)
    {
        _spaceIsScarce = IsSpaceScarce(deficits);
        if (_spaceIsScarce && nodes.Self >= 0 && nodes.IsInLine(nodes.Self))
            for (var i = 0; i < deficits.Count; i++) deficits[i] = deficits[i].RankByShare();
        if (!_spaceIsScarce) _reservations.Collect(deficits);
        deficits.Sort(ReplicaDeficit.Compare);
        var steps = new List<ReplicationPlanStep>(deficits.Count);
        ReplicaDeficit? previous = null;
        foreach (var deficit in deficits)
        {
            if (previous is not null && previous.IsBefore(deficit)) CloseLevel();
            steps.Add(Decide(deficit));
            if (deficit.IsMostlyLinkable && steps[^1].Action == ReplicationPlanAction.Wait)
                _linkBytes[deficit.Model.ModelId] = Math.Max(deficit.Bytes, GetLinkBytes(deficit));
            previous = deficit;
        }
        return steps;
    }

    /// <summary>
    /// Returns the slices to prefetch for the <paramref name="running"/> models. Call it after
    /// <see cref="Decide(List{ReplicaDeficit})"/>. If space is scarce, it is unknown which slices this node will keep.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> SelectPrefetches(IReadOnlySet<Hash256> running) =>
        PrefetchSelector.Select(_spaceIsScarce ? [] : _queued, running, _freeBytes);

    private bool IsSpaceScarce(List<ReplicaDeficit> deficits)
    {
        Int128 wanted = 0, asked = 0;
        foreach (var deficit in deficits)
        {
            if (deficit.Obstacle is not null) continue;
            var fits = GetFreeBytes(deficit) >= deficit.Bytes;
            if (fits && deficit.Share is { IsTight: true }) return true;
            if (fits) asked += deficit.Bytes;
            var copies = Math.Min(deficit.Need, deficit.Candidates.Others + (fits ? 1 : 0))
                - deficit.Candidates.SharersAhead;
            if (copies > 0) wanted += (Int128)deficit.Bytes * copies - (fits ? deficit.LinkableBytes : 0);
        }
        return wanted > othersUsableBytes + ReplicaPlacementRanker.GetUsableBytes(Math.Max(0, own.FreeBytes), asked);
    }

    private long GetLinkBytes(ReplicaDeficit deficit) => _linkBytes.GetValueOrDefault(deficit.Model.ModelId);

    private void CloseLevel()
    {
        _reserved += _reservedInLevel;
        _reservedInLevel = 0;
    }

    private ReplicationPlanStep Decide(ReplicaDeficit deficit)
    {
        if (deficit.Obstacle is not null)
            return CreateStep(ReplicationPlanAction.Blocked, deficit, 0, deficit.Obstacle);
        if (Math.Min(_freeBytes, GetFreeBytes(deficit)) < deficit.Bytes)
            return WaitForSpace(deficit, DescribeNoSpace(deficit));
        if (deficit.Share?.Shortage is { } shortage) return WaitForSpace(deficit, shortage);
        if (FindHoldReason(deficit.Urgency) is { } gate)
            return CreateStep(ReplicationPlanAction.Wait, deficit, _timings.PlanMs, gate);
        return WaitOrTake(deficit);
    }

    private ReplicationPlanStep WaitForSpace(ReplicaDeficit deficit, string reason)
    {
        // A node that gains space must not start confirming a shortage that it has been watching all along.
        var key = (deficit.Model.ModelId, deficit.Slice);
        if (deficit.Tally.Placed.IsExposed && nodes.View.IsSmall && FindHoldReason(deficit.Urgency) is null)
            StillWaiting[key] = memory.GetValueOrDefault(key, SliceFetchWaitState.None)
                .WithObservation(deficit.Urgency, SliceFetchWaitState.LastSlot, 0, nodes.Now.MonotonicMs);
        return CreateStep(ReplicationPlanAction.Blocked, deficit, 0, reason);
    }

    private long GetFreeBytes(ReplicaDeficit deficit) =>
        own.FreeBytesByModel.GetValueOrDefault(deficit.Model.ModelId, own.FreeBytes);

    private string DescribeNoSpace(ReplicaDeficit deficit)
    {
        if (GetFreeBytes(deficit) < Math.Min(_freeBytes, deficit.Bytes)) return ModelTakesNoSlices;
        var (_, others, full) = deficit.Candidates;
        if (others == 0 && full > 0) return $"no node has space: all {full + 1} nodes that could take it are full";
        return $"no space: the part needs {ByteSize.Format(deficit.Bytes)}, {ByteSize.Format(_freeBytes)} free";
    }

    private string? FindHoldReason(RepairUrgency urgency) => own.HoldReason
        ?? (own.CircuitBreakerOpen && urgency > RepairUrgency.FewCopies
            ? "many nodes went offline together: only models close to being lost are copied" : null);

    private ReplicationPlanStep WaitOrTake(ReplicaDeficit deficit)
    {
        var key = (deficit.Model.ModelId, deficit.Slice);
        var now = nodes.Now.MonotonicMs;
        var delays = GetDelays(deficit);
        var turns = _spaceIsScarce ? 1 : deficit.Need;
        var candidates = _reservations.CanFinish(deficit, _freeBytes) ? deficit.Candidates
            : deficit.Candidates with { Rank = Math.Max(deficit.Candidates.Rank, deficit.Candidates.Fitting) };
        // Below a target of three, older members would not count this node's copy, and would make their own as well.
        var yieldsToOlder = deficit.Tally.Counts.Target < 3 && candidates.Others > 0 && nodes.IsNewcomer;
        var slot = Math.Max(0, candidates.Rank - turns + 1);
        // Friends see each other's space, so those first in line know whether any node is left to yield to.
        var isFirstAmongFriends = slot == 0 && nodes.View.IsSmall && (deficit.IsCertain || IsFirstCopying(deficit));
        var passes = isFirstAmongFriends && candidates.Others < deficit.Need ? 0 : candidates.PassesToYield;
        if (yieldsToOlder) passes += FetchCandidateRank.PassesToBeSeen;
        var turn = slot + GetStepsToYield(passes, deficit.Urgency, delays);
        // Even a last replica waits whole passes for a node that has most of a copy already.
        var yieldsToSharer = candidates.ModelSharersAhead >= (slot > 0 ? 1 : deficit.Need);
        if (yieldsToSharer) turn += GetSteps(FetchCandidateRank.PassesToBeSeen, delays);
        var timeoutFactor = deficit.TimeoutFactor;
        var seen = memory.GetValueOrDefault(key, SliceFetchWaitState.None)
            .WithObservation(deficit.Urgency, turn, _spaceIsScarce ? deficit.Copies : 0, now)
            .WithCertainty(deficit.IsCertain, now)
            .WithFetcherProgress(timeoutFactor > 0 ? deficit.Workers.Slices : null, now);
        StillWaiting[key] = seen;
        var confirmed = seen.GetConfirmedMs(deficit.Urgency, delays.ConfirmMs);
        var leftUntil = seen.GetDeferredUntilMs(deficit.Urgency, delays, timeoutFactor, deficit.Workers.HaveFiles);
        var due = Math.Max(leftUntil, seen.GetTurnsStartMs(deficit.Urgency, delays.ConfirmMs)) + turn * delays.StepMs;
        // Any jitter costs the wait for another pass, and friends who are first in line have no rivals.
        if (turn > 0 || !isFirstAmongFriends) due += deficit.JitterMs;
        var mayFallToThisNode = now >= leftUntil && !TakesAllocatedSpace(deficit);
        if (slot <= LastReservingSlot && mayFallToThisNode) _reservedInLevel += deficit.NewBytes;
        if (now < leftUntil)
            return CreateStep(ReplicationPlanAction.Wait, deficit, due - now,
                "other nodes are copying this model: this node takes over if they stop or are too slow");
        if (now < confirmed)
            return CreateStep(ReplicationPlanAction.Wait, deficit, due - now,
                $"waiting {DurationFormatter.FormatCompact(delays.ConfirmMs)} to confirm that a copy is needed");
        if (now < due && yieldsToSharer)
            return CreateStep(ReplicationPlanAction.Wait, deficit, due - now,
                "another node has a similar revision; this node copies the part if that one does not");
        if (now < due)
            return CreateStep(ReplicationPlanAction.Wait, deficit, due - now, DescribeTurn(candidates, yieldsToOlder));
        return TakeIfAllowed(deficit, slot, key);
    }

    private ReplicaFetchDelays GetDelays(ReplicaDeficit deficit)
    {
        var delays = _timings.GetFetchDelays(deficit.Urgency);
        if (delays.ConfirmMs > 0 && IsFirstCopying(deficit)) delays = delays with { ConfirmMs = 0 };
        // When a member that others connect through returns, the holders behind it need time to redial. In a
        // small network that may be all of them, which looks like a correlated failure and so like a last copy.
        var isExposedByAbsence = deficit.Tally.Placed is { IsExposed: true } placed && placed.Durable >= placed.Target;
        var mayAwaitRedial = deficit.Urgency == RepairUrgency.FewCopies || nodes.View.IsSmall;
        if (isExposedByAbsence && mayAwaitRedial)
            delays = delays with { ConfirmMs = _timings.StartupQuietMs };
        // A home's uplink needs longer for one slice than LastCopy allows, and more workers do not make it faster.
        if (deficit.Urgency == RepairUrgency.LastCopy && nodes.View.IsSmall && IsFirstCopying(deficit))
            delays = delays with { ClaimTtlMs = _timings.FewCopies.ClaimTtlMs };
        return delays;
    }

    /// <summary>
    /// Whether a slice lacks replicas because its model was only just added, and not because nodes went offline.
    /// Fetching then starts without the usual wait to see whether the shortage persists.
    /// </summary>
    private static bool IsFirstCopying(ReplicaDeficit deficit) =>
        deficit is { Source.Age: ModelAge.FirstDay, Urgency: < RepairUrgency.PoorSpread };

    /// <summary>
    /// Expresses the extra wait of <see cref="FetchCandidateRank.PassesToYield"/> as places in the queue. When that
    /// wait no longer applies, this node then moves up, which restarts its <see cref="SliceFetchWaitState"/>.
    /// <para>The nodes to which it yields may not exist, or may all be yielding too. A last replica therefore waits one
    /// step for each pass, at the risk of a surplus replica. A large network that is short of space cannot afford that:
    /// its nodes would fill up with the same slices.</para>
    /// </summary>
    private int GetStepsToYield(int passes, RepairUrgency urgency, ReplicaFetchDelays delays)
    {
        var canAffordSurplus = nodes.View.IsSmall || !_spaceIsScarce;
        return urgency == RepairUrgency.LastCopy && canAffordSurplus ? passes : GetSteps(passes, delays);
    }

    private int GetSteps(int passes, ReplicaFetchDelays delays) =>
        (int)((passes * _timings.PlanMs + delays.StepMs - 1) / delays.StepMs);

    private static string DescribeTurn(FetchCandidateRank candidates, bool yieldsToOlder)
    {
        if (yieldsToOlder) return "this node is new; it copies the part if no older node does";
        if (candidates.Rank == 0)
            return candidates.PassesToYield == 0 ? "this node is first in line and about to copy the part"
                : "this node is first in line, but space is scarce, so it waits to see what other nodes fetch";
        var share = candidates.Location is { } full ? $" because {full.Describe()}" : "";
        return $"this node is number {candidates.Rank + 1} in line{share}; it copies the part if no node ahead does";
    }

    private ReplicationPlanStep TakeIfAllowed(ReplicaDeficit deficit, int slot, (Hash256, int) key)
    {
        if (TakesAllocatedSpace(deficit))
            return CreateStep(
                ReplicationPlanAction.Wait, deficit, _timings.PlanMs, "this node's space is needed for other copies");
        if (_freeBytes - _reserved < deficit.NewBytes)
            return CreateStep(
                ReplicationPlanAction.Wait, deficit, _timings.PlanMs,
                "free space is reserved for parts with fewer copies");
        var takesReservedSpace = _freeBytes - _reservations.GetReservedBytes(deficit) < deficit.NewBytes;
        bool TakesSpaceForLinks() => !deficit.IsMostlyLinkable && _freeBytes - GetLinkBytes(deficit) < deficit.Bytes;
        if (takesReservedSpace || TakesSpaceForLinks())
            return CreateStep(
                ReplicationPlanAction.Wait, deficit, _timings.PlanMs, "space is reserved for partly fetched models");
        if (!limiter.TryOpen(deficit.Bytes, deficit.Urgency, deficit.Source))
        {
            _queued.Add(deficit);
            return CreateStep(ReplicationPlanAction.Wait, deficit, _timings.PlanMs, limiter.WaitReason);
        }
        _freeBytes -= deficit.Bytes;
        if (deficit.Share is { IsOwn: false }) _takenOverBytes += deficit.NewBytes;
        _reservations.OnTaken(deficit);
        if (slot <= LastReservingSlot) _reservedInLevel -= deficit.NewBytes;
        StillWaiting.Remove(key);
        return CreateStep(ReplicationPlanAction.Take, deficit, 0, DescribeNeed(deficit.Tally));
    }

    private bool TakesAllocatedSpace(ReplicaDeficit deficit) => _spaceIsScarce
        && deficit.Share is { IsOwn: false } share && share.SpareBytes - _takenOverBytes < deficit.NewBytes;

    private static string DescribeNeed(SliceReplicaTally tally)
    {
        var c = tally.Counts;
        var correlated = c.Correlated == 0 ? "" : $" ({c.Correlated} of them offline in a mass outage)";
        return $"{Plural.Format(c.Durable, "copy", "copies")} of {c.Target}, {c.Recent} seen recently{correlated}, " +
            $"{c.Online - tally.JustUnmounted} online, {c.Claims} being fetched: {tally.Need} more needed";
    }

    private static ReplicationPlanStep CreateStep(
        ReplicationPlanAction action, ReplicaDeficit deficit, long dueInMs, string reason) => new(
        action, deficit.Model.ModelId, deficit.Slice, deficit.Urgency, deficit.Bytes, deficit.Score, dueInMs, reason);
}
