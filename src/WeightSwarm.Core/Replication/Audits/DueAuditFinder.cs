using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Finds the replicas on peers that this node must audit, and queues those audits. Scans all replicas when an audit
/// window (<see cref="AuditTimeWindows"/>) starts, and in between only the models that have changed. New replicas, and
/// those on a node that has restarted, are audited without waiting for a window.
/// </summary>
internal sealed class DueAuditFinder(
    NodeId self, AuditTracker tracker, AuditQueue queue, Func<NodeId, Record?> findReport)
{
    /// <summary>Number of blocks requested from a node that has restarted; a routine audit requests one.</summary>
    private const int RestartLeaves = 4;

    /// <summary>A node's restarts trigger at most one extra audit of a replica in this many audit periods.</summary>
    private const int RestartPeriods = 30;

    private const int MaxDoublings = 5;

    private readonly RoutineAuditPlanner _planner = new(self, tracker, queue, findReport);
    private readonly SortedDictionary<Hash256, ScannedModel> _seen = [];
    private readonly SortedDictionary<NodeId, (long StartedMs, bool IsAbsent)> _members = [];
    private ImmutableSortedDictionary<NodeId, NodeView>? _nodes;
    private AuditSchedule? _schedule;
    private (SwarmView View, Instant Now)? _scanned;
    private long _version = -1;
    private long? _window;

    /// <summary>
    /// A model's state at the last scan. <c>Unknown</c> lists the nodes that stored it but whose membership records had
    /// not arrived yet.
    /// </summary>
    private readonly record struct ScannedModel(ModelView View, ImmutableArray<NodeId> Unknown);

    /// <summary>Monotonic time at which the next audit window starts.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    /// <summary>Whether the wall clock is in a different audit window than at the last scan.</summary>
    public bool IsWindowDue(TimingProfile timings, Instant now) =>
        AuditTimeWindows.GetWindow(now.UnixMs, timings) != _window;

    public void RecordMissed(NodeId holder) => _planner.RecordMissed(holder);

    public ImmutableArray<NodeId> GetAuditors(ReplicaKey copy, long epoch, SwarmView view, Instant now)
    {
        _scanned ??= (view, now);
        return Schedule.GetAuditors(copy, epoch);
    }

    /// <summary>The auditor assignments as of the last scan. Lazy, because most scans find nothing new.</summary>
    private AuditSchedule Schedule => _schedule ??= new AuditSchedule(_scanned!.Value.View, _scanned.Value.Now);

    /// <summary>
    /// Queues the audits that a changed view or a new audit window calls for. Takes constant time otherwise.
    /// </summary>
    public void Run(SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        var window = AuditTimeWindows.GetWindow(now.UnixMs, timings);
        NextMs = now.MonotonicMs + AuditTimeWindows.GetStartMs(window + 1, timings) - now.UnixMs;
        if (window == _window && view.Version == _version && ReferenceEquals(_nodes, view.Nodes)) return;
        (_scanned, _schedule) = ((view, now), null);
        if (view.Version != _version) ScanChangedModels(view, now);
        if (!ReferenceEquals(_nodes, view.Nodes))
            _planner.PlanReturns(view, ScanMembers(view, now), () => Schedule, now);
        if (window != _window)
        {
            _planner.PlanWindow(view, () => Schedule, now);
            ScheduleRetries(now, timings);
        }
        (_version, _nodes, _window) = (view.Version, view.Nodes, window);
    }

    private void ScanChangedModels(SwarmView view, Instant now)
    {
        var models = view.Models;
        foreach (var model in models)
        {
            var isSeen = _seen.TryGetValue(model.Entry.ModelId, out var seen);
            if (!ReferenceEquals(seen.View, model) || !seen.Unknown.IsEmpty)
                ScanModel(view, model, isSeen ? seen : null, now);
        }
        if (_seen.Count > models.Length)
            foreach (var gone in _seen.Keys.Except(models.Select(m => m.Entry.ModelId)).ToList())
                _seen.Remove(gone);
    }

    private void ScanModel(SwarmView view, ModelView model, ScannedModel? before, Instant now)
    {
        ImmutableArray<NodeId> unknown = [];
        foreach (var holder in model.Holders)
        {
            if (holder.Node == self) continue;
            if (!view.Nodes.ContainsKey(holder.Node))
            {
                unknown = unknown.Add(holder.Node);
                continue;
            }
            var known = before is { } seen && !seen.Unknown.Contains(holder.Node)
                ? seen.View.Holders.BinarySearch(holder.Node)?.Verified : null;
            // Holdings that are known at the first scan are not new.
            if (_window is null || holder.Verified.Equals(known)) continue;
            foreach (var slice in holder.Verified.Slices)
                if (known?.Contains(slice) != true)
                    ScheduleNew(new ReplicaKey(holder.Node, model.Entry.ModelId, slice), view.Policy.Timings, now);
        }
        _seen[model.Entry.ModelId] = new ScannedModel(model, unknown);
    }

    private void ScheduleNew(ReplicaKey copy, TimingProfile timings, Instant now)
    {
        // This node retries a replica that it marked as failed, regardless of the schedule, until it clears.
        if (!tracker.Get(copy).HasCredit) AddRetry(copy, now.MonotonicMs);
        else if (Schedule.GetAuditorRank(self, copy, AuditSchedule.GetEpoch(copy, now.UnixMs, timings)) >= 0)
            queue.Add(new ScheduledAudit(
                copy, AuditCause.NewReplica, now.MonotonicMs + AuditSchedule.GetJitterMs(copy, timings.AuditMs / 480),
                ChallengeLeafSelector.MaxLeaves));
    }

    /// <summary>
    /// Schedules extra audits of the nodes that have restarted since the last scan. Returns the nodes that have
    /// restarted or come back online.
    /// </summary>
    private List<NodeId> ScanMembers(SwarmView view, Instant now)
    {
        List<NodeId> returned = [];
        foreach (var (id, node) in view.Nodes)
        {
            (long StartedMs, bool IsAbsent) state = (node.StartedMs, node.IsAway);
            var isKnown = _members.TryGetValue(id, out var before);
            var isUnchanged = isKnown && state == before;
            if (id == self || isUnchanged) continue;
            _members[id] = state;
            // An earlier start time also means a restart: the clock was wrong at one of the two starts.
            if (isKnown && state.StartedMs != before.StartedMs) OnHolderRestarted(view, id, now);
            if (isKnown && !state.IsAbsent) returned.Add(id);
        }
        return returned;
    }

    /// <summary>
    /// Audits a restarted node's replicas early and samples more blocks than usual, to detect data lost in a crash.
    /// Skips replicas for which this node is not the primary auditor.
    /// </summary>
    private void OnHolderRestarted(SwarmView view, NodeId id, Instant now)
    {
        var timings = view.Policy.Timings;
        foreach (var model in view.Models)
            if (model.Holders.BinarySearch(id) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                {
                    var copy = new ReplicaKey(id, model.Entry.ModelId, slice);
                    if (now.UnixMs - tracker.Get(copy).RestartMs < RestartPeriods * timings.AuditMs) continue;
                    if (Schedule.GetAuditorRank(self, copy, AuditSchedule.GetEpoch(copy, now.UnixMs, timings)) != 0)
                        continue;
                    tracker.RecordRestart(copy, now.UnixMs);
                    // The holder has just started and may still be loading its replicas.
                    queue.Add(new ScheduledAudit(copy, AuditCause.Restart,
                        now.MonotonicMs + timings.StartupQuietMs +
                        AuditSchedule.GetJitterMs(copy, timings.AuditMs / 12),
                        RestartLeaves));
                }
    }

    /// <summary>
    /// Schedules a one-block audit of each replica that failed an audit. The delay starts at the routine audit interval
    /// and doubles with each failure, to limit the effort spent on dishonest nodes.
    /// </summary>
    private void ScheduleRetries(Instant now, TimingProfile timings)
    {
        foreach (var (copy, failedMs) in tracker.Failed)
        {
            var delayMs = Backoff.Compute(
                timings.AuditMs, tracker.Get(copy).Fails - 1, timings.AuditMs << MaxDoublings);
            if (now.UnixMs - failedMs < delayMs || queue.Contains(copy)) continue;
            AddRetry(copy, now.MonotonicMs + AuditSchedule.GetJitterMs(copy, AuditTimeWindows.GetLengthMs(0, timings)));
        }
    }

    /// <summary>
    /// Schedules a cheap, one-block audit of a replica that failed earlier. If it passes, a longer series of challenges
    /// follows, which the replica must pass to count again.
    /// </summary>
    private void AddRetry(ReplicaKey copy, long dueMs) => queue.Add(new ScheduledAudit(
        copy, AuditCause.Failure, dueMs, 1, 1 + AuditTracker.ClearingLeaves / ChallengeLeafSelector.MaxLeaves));
}
