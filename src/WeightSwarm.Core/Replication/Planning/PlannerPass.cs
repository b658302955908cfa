using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// The first half of a planner pass: examines every model slice once and classifies it as being fetched, held or
/// missing. <see cref="SliceFetchScheduler"/>, the second half, decides which missing slices to fetch.
/// </summary>
internal sealed class PlannerPass
{
    private readonly SwarmView _view;
    private readonly LocalPlannerInput _own;
    private readonly PlannerNodeTable _nodes;
    private readonly ReplicaPlacementRanker _ranker;
    private readonly ConcurrentFetchLimiter _limiter;
    private readonly DownloadProofSelector _proofSelector;
    private readonly PartialCopyCompleter _completer;
    private readonly PriorityFetchScheduler _priorityFetches;
    private readonly FetchStallMemory _stalls;
    private readonly LostReplicaMemory _losses;
    private readonly ImmutableArray<Hash256> _ownDisk;
    // The running fetches that receive nothing, by index in _fetches.
    private readonly List<(int Index, FetchPace Pace, ConcurrentFetchLimiter.Fetch Fetch)> _silent = [];
    // The running fetches that are worthless unless their copy is completed, by index in _fetches.
    private readonly List<(int Index, RepairPriority Priority)> _cancellable = [];
    private readonly List<ModelView> _shortModels = [];
    private readonly List<PartialCopy> _partialCopies = [];
    private readonly List<ReplicationPlanStep> _fetches = [], _keeps = [];
    private readonly List<ReplicaDeficit> _deficits = [];
    // A plan has a step for every held slice, and they share a few reasons.
    private readonly SortedDictionary<(int Copies, int Target), string> _keepReasons = [];
    // Why this node declines the current model, or null if it does not.
    private string? _declined;
    // The sources of the current model by slice, or null until they are needed.
    private FetchSource[]? _sources;

    public PlannerPass(
        SwarmView view, LocalPlannerInput own, PartialCopyCompleter completer, FetchStallMemory stalls,
        LostReplicaMemory losses, Instant now)
    {
        stalls.Update(view, own, now);
        losses.Update(view, now);
        (_stalls, _losses) = (stalls, losses);
        _ownDisk = [view.Self.Hash];
        _view = view;
        _own = own;
        _completer = completer;
        _nodes = new PlannerNodeTable(view, now)
        {
            PlacesOnUnlocated = view.Nodes.GetValueOrDefault(view.Self) is { IsUnlocated: true },
        };
        _ranker = new ReplicaPlacementRanker(_nodes, own);
        _limiter = new ConcurrentFetchLimiter(view.Policy, own);
        _priorityFetches = new PriorityFetchScheduler(own, _limiter, view.Policy.Timings);
        _proofSelector = new DownloadProofSelector(_nodes, _ranker);
    }

    /// <summary>
    /// Runs the planner pass, and replaces <paramref name="memory"/> with the under-replicated model slices that this
    /// node is still waiting to fetch.
    /// </summary>
    public ReplicationPlan Run(
        ref SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> memory, AwaitedRoomMemory rooms)
    {
        foreach (var model in _view.Models) ScanModel(model);
        CancelUnknown();
        _fetches.AddRange(_priorityFetches.Decide(likelyToStall: false));
        var rest = _own with { FreeBytes = Math.Max(0, _own.FreeBytes - _priorityFetches.ReservedBytes) };
        var shares = new OwnSpaceShare(_nodes, _shortModels, rest, _stalls, rooms);
        for (var i = 0; i < _deficits.Count; i++)
            if (_deficits[i] is { Obstacle: null } deficit)
                _deficits[i] = deficit with { Share = shares.Find(deficit.Model.ModelId, deficit.Slice) };
        CancelFragments(shares);
        var scheduler = new SliceFetchScheduler(_nodes, rest, _limiter, memory, _ranker.OthersUsableBytes);
        var decided = scheduler.Decide(_deficits);
        memory = scheduler.StillWaiting;
        _fetches.AddRange(_priorityFetches.Decide(likelyToStall: true));
        GiveWay(rest.FreeBytes);
        var spareBytes = _limiter.Open == 0 && _own.ClaimLimit > 0 ? scheduler.SpareBytes : 0;
        if (_completer.Decide(_view, _own, _partialCopies, spareBytes, _nodes.Now) is { } take) decided.Add(take);
        // OrderBy is stable, so the order within an urgency class is kept.
        var steps = _fetches.Concat(decided).Concat(_keeps).OrderBy(step => step.Urgency);
        var running = _fetches.Concat(decided)
            .Where(step => step.Action is ReplicationPlanAction.Take or ReplicationPlanAction.Fetch);
        return new ReplicationPlan(_view.Version, [.. steps])
        {
            Prefetches = scheduler.SelectPrefetches(new SortedSet<Hash256>(running.Select(step => step.Model))),
            ClaimChecks = [.. _proofSelector.Found],
            ConsolidationDueMs = _completer.DueMs,
            LacksSpace = _deficits.Exists(deficit => deficit.Share?.Shortage is not null),
            // Space that was freed now would go to the pinned slices.
            Room = _priorityFetches.ReservedBytes > 0 ? null : shares.Room,
            Growing = shares.Growing,
        };
    }

    private void ScanModel(ModelView model)
    {
        var counter = new ModelReplicaCounter(_nodes, model);
        var fetching = _own.Fetching.GetValueOrDefault(model.Entry.ModelId, SliceSet.Empty);
        var held = _own.Held.GetValueOrDefault(model.Entry.ModelId, SliceSet.Empty);
        _declined = _own.Declines.FindMatchingRule(model.Entry) is { } rule
            ? $"declined by this node's owner: {rule.DescribeWithReason()}" : null;
        _sources = null;
        var isPinned = _own.Pinned.Contains(model.Entry.ModelId);
        var (needsRepair, nextMissing) = (false, -1);
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var counted = counter.Count(slice, withOwnClaim: false);
            var tally = counted.Tally;
            needsRepair |= tally.NeedBeforeClaims > 0;
            if (nextMissing < 0 && !held.IsEmpty && !held.Contains(slice) && FindObstacle(counted) is null)
                nextMissing = slice;
            if (!model.Claims.IsEmpty && _own.TrustsView)
                SelectClaimsToCheck(counted, fetching.Contains(slice) || held.Contains(slice));
            if (fetching.Contains(slice)) ReviewFetch(counted, held.Contains(slice), isPinned);
            else if (isPinned && !held.Contains(slice)) AddPinned(model, slice, tally);
            else if (tally.Need > 0) AddDeficit(counted, held.Contains(slice));
            else if (held.Contains(slice)) _keeps.Add(CreateKeepStep(model.Entry, slice, tally));
        }
        if (needsRepair) _shortModels.Add(model);
        else if (nextMissing >= 0 && !isPinned) AddPartialCopy(model, held, nextMissing);
    }

    /// <summary>Cancels the fetches of copies that have lost their space, as when two began at the same time.</summary>
    private void CancelFragments(OwnSpaceShare shares)
    {
        foreach (var (index, priority) in _cancellable)
            if (shares.IsFragment(_fetches[index].Model, priority))
                _fetches[index] = _fetches[index] with
                {
                    Action = ReplicationPlanAction.Cancel,
                    Reason = "the network has no space to complete this copy",
                };
    }

    /// <summary>
    /// Cancels the stalled fetches if a more promising one is waiting for their slots or their space. A last replica
    /// gets the space without waiting for a stall. Otherwise they stay open, and so resume as soon as a holder sends
    /// again. Their data is kept until its space is needed.
    /// </summary>
    private void GiveWay(long freeBytes)
    {
        if (_silent.Count == 0) return;
        var releasedBytes = _silent.Sum(fetch => _fetches[fetch.Index].Bytes);
        var lacksSpace = _deficits.Where(deficit => deficit.Obstacle is null && deficit.Stall == default
            && deficit.Bytes > freeBytes && deficit.Bytes <= freeBytes + releasedBytes
            && !_own.FreeBytesByModel.ContainsKey(deficit.Model.ModelId))
            .Select(deficit => deficit.Urgency).DefaultIfEmpty(RepairUrgency.None).Min();
        bool MustGiveWay(FetchPace pace, bool blocksBetterFetch)
        {
            if (lacksSpace == RepairUrgency.LastCopy) return true;
            var blocksAnother = lacksSpace != RepairUrgency.None || blocksBetterFetch;
            return pace == FetchPace.Stalled && blocksAnother;
        }
        foreach (var (index, pace, fetch) in _silent)
            if (MustGiveWay(pace, fetch.BlocksBetterFetch))
                _fetches[index] = _fetches[index] with
                {
                    Action = ReplicationPlanAction.Cancel,
                    Reason = "no data is arriving: other parts go first, and this one resumes later",
                };
    }

    private void AddPinned(ModelView model, int slice, SliceReplicaTally tally)
    {
        _ranker.SelectGroup(model.Entry, slice);
        _priorityFetches.Add(
            model.Entry, slice, tally.Urgency, _ranker.OwnScore, FindOwnObstacle(model.Entry, tally),
            GetSource(model, slice));
    }

    /// <summary>Returns the sources of the ranker's current slice. This node's own disk is a source too.</summary>
    private FetchSource GetSource(ModelView model, int slice)
    {
        var source = (_sources ??= _stalls.GetSources(_nodes, _own, model))[slice];
        return _ranker.OwnLinkableBytes > 0 ? source with { Senders = _ownDisk } : source;
    }

    private void AddPartialCopy(ModelView model, SliceSet held, int slice)
    {
        _ranker.SelectGroup(model.Entry, slice);
        var missing = Enumerable.Range(0, model.Entry.Slices).Where(other => !held.Contains(other));
        // The other holders would keep these files for the earlier revision, so that one must be gathered first.
        if (model.Entry.SharedFiles is not null && missing.Any(_ranker.IsSharedOnlyElsewhere)) return;
        _partialCopies.Add(
            new PartialCopy(model, slice, _ranker.OwnScore, ModelFetchProgress.GetBytes(model.Entry, missing)));
    }

    private void SelectClaimsToCheck(CountedSlice counted, bool mine)
    {
        var (model, slice) = (counted.Model.Entry, counted.Slice);
        _proofSelector.Examine(counted, () => !mine && FindObstacle(counted) is null &&
            _own.FreeBytesByModel.GetValueOrDefault(model.ModelId, _own.FreeBytes) >= model.GetSliceBytes(slice));
    }

    private void ReviewFetch(CountedSlice counted, bool held, bool isPinned)
    {
        var (model, slice, tally) = (counted.Model.Entry, counted.Slice, counted.Tally);
        _ranker.SelectGroup(model, slice);
        var bytes = model.GetSliceBytes(slice);
        var fetch = _limiter.Add(bytes, tally.UrgencyBeforeClaims, GetSource(counted.Model, slice));
        var claim = FetchCancellationRule.GetOwnClaim(_nodes, counted, _ranker.OwnScore);
        var completesOwnCopy = isPinned || _completer.IsFetching(model.ModelId, slice);
        // Never cancel the repair of a slice that is already held.
        var why = held ? null
            : _declined ?? FetchCancellationRule.FindCancelReason(_nodes, counted, claim, _own, completesOwnCopy);
        var mayYield = why is null && !held && !isPinned && _own.TrustsView && FetchCancellationRule.MayCancel(claim);
        if (mayYield && _ranker.HasLostRace(counted, bytes))
            why = "other nodes started copying this model at the same time";
        else if (mayYield && !completesOwnCopy && !tally.IsLeaving)
        {
            // Only the better claims on the slice count, so that two nodes do not both cancel.
            var worse = counted.ValidClaims.Count(other => !other.Claim.IsBetterThan(claim));
            _cancellable.Add((_fetches.Count, RepairPriority.Compute(_nodes, counted.Model, tally, added: -worse)));
        }
        var action = why is null ? ReplicationPlanAction.Fetch : ReplicationPlanAction.Cancel;
        var pace = _own.TrustsView ? _own.Paces.GetValueOrDefault(model.ModelId) : FetchPace.Unknown;
        if (pace >= FetchPace.Silent && why is null && !held) _silent.Add((_fetches.Count, pace, fetch));
        var note = pace >= FetchPace.Silent ? "; no data is arriving" : "";
        _fetches.Add(
            new ReplicationPlanStep(action, model.ModelId, slice, tally.UrgencyBeforeClaims, bytes, claim.Score, 0,
            why ?? $"fetching, {claim.ProgressPercent} % done{note}"));
    }

    private void AddDeficit(CountedSlice counted, bool held)
    {
        var (model, slice, tally) = (counted.Model.Entry, counted.Slice, counted.Tally);
        var bytes = model.GetSliceBytes(slice);
        _ranker.SelectGroup(model, slice);
        var obstacle = held ? "already held by this node" : FindObstacle(counted);
        _deficits.Add(new ReplicaDeficit
        {
            Model = model,
            Slice = slice,
            Tally = tally,
            Bytes = bytes,
            LinkableBytes = _ranker.OwnLinkableBytes,
            Score = _ranker.OwnScore,
            Order = (_ranker.OwnModelScore, _ranker.GetPosition(slice)),
            Candidates = obstacle is null ? _ranker.Count(counted.Marks, bytes) : default,
            Workers = obstacle is null ? _ranker.FindWorkersAhead(counted, bytes) : default,
            IsStarted = _ranker.IsWorking,
            Source = obstacle is null ? GetSource(counted.Model, slice) : FetchSource.Unknown,
            JitterMs = _ranker.GetJitterMs(slice, _nodes.Timings.GetFetchDelays(tally.Urgency).StepMs / 5),
            Obstacle = obstacle,
            CertainNeed = obstacle is null && !_losses.MayRegainReplica(model.ModelId)
                ? tally.Counts.Target - tally.Holders - tally.Counts.Claims : 0,
            Priority = RepairPriority.Compute(_nodes, counted.Model, tally),
        });
    }

    private string? FindObstacle(CountedSlice counted)
    {
        if (FindOwnObstacle(counted.Model.Entry, counted.Tally) is { } obstacle) return obstacle;
        if (_nodes.Self >= 0 && _nodes.Nodes[_nodes.Self] is { IsCounted: false } self)
            return $"a copy would not count: this node is {MemberRoster.Describe(self.Standing)}";
        var clash = _nodes.Self < 0 ? -1 : counted.Marks.FindOccupiedConflict(_nodes.Self, out _);
        return clash < 0 ? null : $"there is already a copy in the same {_nodes.GetDomainName(clash)}";
    }

    /// <summary>
    /// Returns why this node cannot fetch the counted slice, space and failure domains aside; else null.
    /// </summary>
    private string? FindOwnObstacle(CatalogueEntry model, SliceReplicaTally tally)
    {
        // An origin is not a replica, but it is a valid source because all data is verified.
        if (tally.Sources == 0 && !_own.Origins.Contains(model.ModelId))
            return tally.Holders > 0 ? DescribeNoSource(tally.ShortestAbsenceMs)
                : model.IsArriving ? "it has not arrived, and its origin cannot be used now" : "lost: no known copy";
        if (_own.Draining) return "draining: not accepting new parts";
        if (_own.IsPaused) return "paused: not accepting new parts";
        if (_declined is not null) return _declined;
        return _nodes.Self >= 0 && _nodes.Nodes[_nodes.Self] is { AcceptsNothingNew: true, IsCounted: true }
            ? "not accepting new parts, as set by this node's owner" : null;
    }

    private static string DescribeNoSource(long absenceMs) => absenceMs == long.MaxValue
        ? "no source: no copy has been seen recently"
        : $"no source: no copy is online; one was last seen {DurationFormatter.FormatCompact(absenceMs)} ago";

    private ReplicationPlanStep CreateKeepStep(CatalogueEntry model, int slice, SliceReplicaTally tally)
    {
        var (copies, target) = (tally.Counts.Durable, tally.Counts.Target);
        if (!_keepReasons.TryGetValue((copies, target), out var reason))
            _keepReasons[(copies, target)] = reason = $"held; {Plural.Format(copies, "copy", "copies")} of {target}";
        return new ReplicationPlanStep(
            ReplicationPlanAction.Keep, model.ModelId, slice, RepairUrgency.None, model.GetSliceBytes(slice), 0, 0,
            reason);
    }

    /// <summary>Cancels fetches of models that were removed from the catalogue, except just after startup.</summary>
    private void CancelUnknown()
    {
        if (_own.InStartupQuiet) return;
        foreach (var (model, slices) in _own.Fetching)
        {
            if (_view.Find(model) is not null) continue;
            foreach (var slice in slices.Slices)
                _fetches.Add(new ReplicationPlanStep(
                    ReplicationPlanAction.Cancel, model, slice, RepairUrgency.None, 0, 0, 0,
                    "no longer in the catalogue"));
        }
    }
}
