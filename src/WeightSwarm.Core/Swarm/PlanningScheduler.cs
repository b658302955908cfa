using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Decides when to run the replication planner and advance replica deletions. A regular pass is skipped unless the
/// network view, the local state or the time could change the plan. An event that may allow a new fetch triggers an
/// extra pass as soon as <see cref="PlannerCpuThrottle"/> allows.
/// </summary>
internal sealed class PlanningScheduler(SwarmComponents parts)
{
    private OutageCircuitBreaker? _breaker;
    private int _seen;
    private long? _seenMs;
    private (SwarmView View, MemberRoster Roster)? _seenIn;

    // The inputs of the latest plan.
    private bool _ownChanged = true, _wasQuiet, _wasDegraded, _couldFetch;
    private SwarmView? _plannedView;
    private long _version = -1, _plannedLiveness = -1, _validUntilMs = long.MinValue;
    private long _livenessSeen = -1;

    private bool _hasNewSource, _hasNewDemand, _isRequested;
    private ImmutableArray<FreeUpSpaceRequest> _demands = [];
    private long _earliestPassMs = long.MinValue, _plannedUnixMs;

    // When a new model is planned even if no holding has followed its entry.
    private long? _newModelDueMs;

    public bool HasLivenessChanged => _livenessSeen != parts.Liveness.Version;

    private TimingProfile Timings => parts.Records.Timings;

    /// <summary>Flags the plan as possibly stale if the input can affect model slices, fetches or space.</summary>
    public void OnInput(CoreInput input)
    {
        _ownChanged |= MayAffectPlan(input);
        if (input is not CoreInput.FreeUpSpaceRequestsChanged changed) return;
        // Only a pass tells the other nodes which replicas are leaving, and the deadline may be near.
        _hasNewDemand |= changed.Demands.ExceptBy(_demands.Select(GetKey), GetKey).Any();
        _demands = changed.Demands;

        static (string, ReleaseReason, bool, int) GetKey(FreeUpSpaceRequest demand) =>
            (demand.Donation, demand.Reason, demand.DeadlineUnixMs.HasValue, demand.MayLeaveOneCopy.Count);
    }

    private static bool MayAffectPlan(CoreInput input) => input is not (CoreInput.Tick
        or CoreInput.FrameArrived or CoreInput.SessionOpened or CoreInput.SessionClosed or CoreInput.DialFailed
        or CoreInput.BootstrapRequested or CoreInput.SavedPeersLoaded or CoreInput.AddressesDiscovered
        or CoreInput.DialBackEnded
        or CoreInput.BroadcastDue or CoreInput.AuditEnded or CoreInput.SavedAuditResultsLoaded
        or CoreInput.DownloadProofChallengeEnded
        or CoreInput.OriginChecked or CoreInput.PlanRequested);

    /// <summary>
    /// Requests an extra pass if a record adds a model, or may offer a slice that nobody had. A new entry waits briefly
    /// for its holding, because a pass without a source would only delay the next one.
    /// </summary>
    public void OnRecord(Record record, Instant now)
    {
        if (_hasNewSource || record.Kind is not (RecordKind.Entry or RecordKind.Holding)) return;
        var model = _plannedView?.Find(RecordBodyCodec.GetModel(record));
        if (record.Kind == RecordKind.Holding)
            _hasNewSource = model is null ? _newModelDueMs is not null : LacksHolder(model);
        else if (model is null) _newModelDueMs ??= now.MonotonicMs + Timings.GraftMs;
    }

    /// <summary>
    /// Makes a pass due if the plan's inputs have changed, and returns whether it did. Unlike the other extra passes,
    /// it also runs while this node may not fetch. Only a new or removed model overrides the throttle.
    /// </summary>
    public bool RequestPass(Instant now)
    {
        var hasChanged = _ownChanged || _version != parts.Views.Version;
        var hasOtherModels = parts.View.Get().Models.Length != _plannedView?.Models.Length;
        return _isRequested = hasOtherModels || (hasChanged && now.MonotonicMs >= _earliestPassMs);
    }

    /// <summary>
    /// Runs the replication planner if it is due and its result could have changed. Also advances the replica deletions
    /// in progress.
    /// </summary>
    /// <returns>Whether there is a new plan.</returns>
    public bool Update(Instant now)
    {
        // Liveness verdicts depend on which nodes this node monitors.
        parts.Detector.SyncMembership();
        _livenessSeen = parts.Liveness.Version;
        var isDue = _isRequested || (now.MonotonicMs >= GetPassDueMs(now) && MayDiffer(now));
        _isRequested = false;
        if (isDue) Plan(parts.View.Get(), now);
        if (isDue || parts.Releases.IsBusy) UpdateReleases(parts.View.Get(), isDue, now);
        return isDue;
    }

    /// <summary>Returns the monotonic time at which the replication planner is next due to run.</summary>
    public long GetNextDueMs(Instant now) =>
        Math.Max(GetPassDueMs(now), MayDiffer(now) ? long.MinValue : _validUntilMs);

    /// <summary>Returns the monotonic time from which a tick runs an extra pass, or long.MaxValue.</summary>
    public long GetExtraPassMs(Instant now)
    {
        var dueMs = GetRequestedPassMs(now);
        return dueMs != long.MaxValue && MayDiffer(now) ? dueMs : long.MaxValue;
    }

    /// <summary>Returns the local conditions that determine whether this node may delete replicas.</summary>
    public ReleaseConditions GetReleaseConditions(Instant now)
    {
        var clock = parts.Health.ExplainClockSuspect(now);
        // A monitor that is down, or behind NAT like this node, says nothing about this node's connection.
        bool HasPath(NodeId node) => IsDialable(node) || IsDialable(parts.Self);
        bool ShouldBeConnected(NodeId node) => parts.View.GetAbsentSinceMs(node) is null && HasPath(node);
        var monitors = parts.Detector.GetMonitors(parts.Self)
            .Where(node => parts.Gossip.HasSessionWith(node) || ShouldBeConnected(node)).ToList();
        var reached = monitors.Count(parts.Gossip.HasSessionWith);
        var health = parts.Replication.Health;
        return new ReleaseConditions(
            BlockedReason: parts.Health.IsRecovering(now) ? "just started: still finding other nodes"
                : parts.Replication.IsMassOutage ? "many nodes went offline together"
                : health >= LocalNodeHealthScore.DegradedScore
                    ? $"this node is overloaded or poorly connected (level {health} of 8)"
                : parts.Clones.IsCloned(now) ? "another node is using this node's key"
                : clock is not null ? $"deleting copies is suspended: {clock}"
                : null,
            ClockSuspect: clock is not null,
            MonitorsUnreachable: 2 * reached < monitors.Count,
            Neighbours: parts.Gossip.Peers.Count(p => p.Active));
    }

    private bool IsDialable(NodeId node) =>
        parts.Views.Members.Nodes.TryGetValue(node, out var record) && NodeRecordAddresses.GetGossip(record).Any();

    private static bool LacksHolder(ModelView model) =>
        !model.Holders.Any(holder => holder.Verified.Count == model.Entry.Slices)
        && Enumerable.Range(0, model.Entry.Slices).Any(slice => !model.Holders.Any(h => h.Verified.Contains(slice)));

    private long GetPassDueMs(Instant now) => Math.Min(GetRequestedPassMs(now), parts.Replication.PlanDueMs);

    private long GetRequestedPassMs(Instant now)
    {
        var hasRecovered = _wasDegraded && !parts.Health.IsDegraded(now);
        var mayStartFetch = _hasNewSource || parts.Replication.HasNewCapacity || !_couldFetch || hasRecovered;
        var wantedMs = mayStartFetch || _hasNewDemand ? long.MinValue
            : Math.Min(_newModelDueMs ?? long.MaxValue, GetNextDeadlineMs(now));
        return wantedMs != long.MaxValue && parts.FetchGate.IsOpen(now)
            ? Math.Max(wantedMs, _earliestPassMs) : long.MaxValue;
    }

    // Waiting releases advance only in a pass, so each of the owner's deadlines needs one.
    private long GetNextDeadlineMs(Instant now)
    {
        var nextMs = long.MaxValue;
        foreach (var demand in _demands)
            if (demand.DeadlineUnixMs is { } deadlineMs && deadlineMs > _plannedUnixMs)
                nextMs = Math.Min(nextMs, now.MonotonicMs + deadlineMs - now.UnixMs);
        return nextMs;
    }

    private bool MayDiffer(Instant now) =>
        _ownChanged || parts.Replication.IsCloned != parts.Clones.IsCloned(now) ||
        _version != parts.Views.Version || _plannedLiveness != _livenessSeen ||
        _wasQuiet != parts.Health.IsRecovering(now) || _wasDegraded != parts.Health.IsDegraded(now) ||
        _couldFetch != parts.FetchGate.IsOpen(now) || now.MonotonicMs >= _validUntilMs;

    private void Plan(SwarmView view, Instant now)
    {
        UpdateBreaker(view, now);
        parts.Replication.IsCloned = parts.Clones.IsCloned(now);
        (_ownChanged, _wasQuiet, _wasDegraded) = (false, parts.Health.IsRecovering(now), parts.Health.IsDegraded(now));
        (_version, _plannedLiveness) = (view.Version, _livenessSeen);
        (_plannedView, _hasNewSource, _couldFetch) = (view, false, parts.FetchGate.IsOpen(now));
        (_hasNewDemand, _newModelDueMs, _plannedUnixMs) = (false, null, now.UnixMs);
        parts.Replication.RunPlanner(view, quiet: !_couldFetch, now);
        _earliestPassMs = now.MonotonicMs + PlannerCpuThrottle.GetMinGapMs(view, parts.Replication.Plan);
        parts.Progress.SetClaimsToCheck(parts.Replication.Plan.ClaimChecks, now);
    }

    private void UpdateBreaker(SwarmView view, Instant now)
    {
        // The first reading seeds the average, so wait until this node has discovered the others.
        if (parts.Health.IsQuiet(now)) return;
        _breaker ??= new OutageCircuitBreaker(view.Policy.Timings);
        // The previous reading applied for as long as passes were skipped.
        if (_seenMs is { } at && now.MonotonicMs - at > Timings.PlanMs)
            _breaker.Observe(_seen, 0, 0, now.Plus(-Timings.PlanMs));
        var roster = parts.Views.Members.Roster;
        if (_seenIn is { } last && !ReferenceEquals(last.Roster, roster))
            _breaker.OnRosterChanged(last.View, view, now);
        _seenIn = (view, roster);
        var (reached, watched) = parts.Detector.CountResponding(now, Timings);
        (_seen, _seenMs) = (OutageCircuitBreaker.CountRecentlySeen(view, now), now.MonotonicMs);
        parts.Replication.IsMassOutage = _breaker.Observe(_seen, reached, watched, now);
        parts.Replication.CircuitBreakerOpen = parts.Replication.IsMassOutage && !view.IsSmall;
    }

    private void UpdateReleases(SwarmView view, bool planned, Instant now)
    {
        var conditions = GetReleaseConditions(now);
        if (planned) parts.Releases.Plan(view, conditions, now);
        parts.Releases.Update(view, conditions, planned, now);
        if (planned)
            _validUntilMs = parts.Replication.IsMassOutage || _wasQuiet || parts.Releases.NeedsPlanning
                ? now.MonotonicMs : ReplicationPlanExpiry.GetValidUntilMs(view, parts.Replication.Plan, now);
    }
}
