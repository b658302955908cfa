using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Finds the replicas that this node must audit. Scans all replicas at startup, then only those whose model has changed
/// or whose next audit period is starting. New replicas, and those on a node that has restarted, are scheduled
/// promptly.
/// </summary>
internal sealed class AuditAssignmentScanner(NodeId self, AuditTracker tracker, AuditQueue queue)
{
    /// <summary>Merkle leaves to request from a node after it restarts; a regular audit requests one.</summary>
    private const int RestartLeaves = 4;

    /// <summary>Audit periods that must pass between two audits triggered by a node's restart.</summary>
    private const int RestartPeriods = 30;

    private const int MaxDoublings = 5;

    private readonly SortedDictionary<Hash256, ScannedModel> _seen = [];
    private readonly SortedDictionary<NodeId, long> _started = [];
    private ImmutableSortedDictionary<NodeId, NetworkMemberSnapshot>? _nodes;
    private AuditSchedule? _schedule;
    private (SwarmView View, Instant Now)? _scanned;
    private long _version = -1, _scannedUnixMs = long.MinValue;
    private bool _isFirst = true;

    /// <summary>A model at the last scan. <c>Complete</c>: every node storing it had a known node record.</summary>
    private sealed record ScannedModel(
        ModelReplicationSnapshot View, bool Complete, SortedDictionary<NodeId, SliceSet> Advertised);

    /// <summary>Monotonic time at which the next audit period (epoch) starts for any replica.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    public bool IsEpochDue(Instant now) => now.MonotonicMs >= NextMs;

    public bool IsDue(SwarmView view, Instant now) => IsEpochDue(now) || view.Version != _version;

    public ImmutableArray<NodeId> GetAuditors(ReplicaKey copy, long epoch, SwarmView view, Instant now)
    {
        _scanned ??= (view, now);
        return Schedule.GetAuditors(copy, epoch);
    }

    /// <summary>The schedule for the last scanned view. Created lazily, because most scans find nothing new.</summary>
    private AuditSchedule Schedule => _schedule ??= new AuditSchedule(_scanned!.Value.View, _scanned.Value.Now);

    public void Run(SwarmView view, Instant now)
    {
        var (timings, epochDue) = (view.Policy.Timings, IsEpochDue(now));
        (_scanned, _schedule) = ((view, now), null);
        // The wall clock was set back, so epochs that were already scanned will start again.
        if (now.UnixMs < _scannedUnixMs) _scannedUnixMs = long.MinValue;
        var models = view.Watched;
        foreach (var model in models)
        {
            var seen = _seen.GetValueOrDefault(model.Entry.ModelId);
            if (!ReferenceEquals(seen?.View, model) || !seen.Complete) ScanModel(view, model, seen, now);
            else if (epochDue) ScanNewEpochs(view, model, now);
        }
        if (_seen.Count > models.Length)
            foreach (var gone in _seen.Keys.Except(models.Select(m => m.Entry.ModelId)).ToList())
                _seen.Remove(gone);
        DetectRestarts(view, now);
        if (epochDue) ScheduleRetries(now, timings);
        if (epochDue) NextMs = now.MonotonicMs + AuditSchedule.GetNextEpochStartMs(now.UnixMs, timings) - now.UnixMs;
        (_version, _scannedUnixMs, _isFirst) = (view.Version, now.UnixMs, false);
    }

    private void ScanModel(SwarmView view, ModelReplicationSnapshot model, ScannedModel? before, Instant now)
    {
        var advertised = new SortedDictionary<NodeId, SliceSet>();
        var complete = true;
        foreach (var holder in model.Holders)
        {
            if (holder.Node == self) continue;
            if (!view.Nodes.ContainsKey(holder.Node))
            {
                complete = false;
                continue;
            }
            var known = before?.Advertised.GetValueOrDefault(holder.Node) ?? SliceSet.Empty;
            foreach (var slice in holder.Verified.Slices)
                ScheduleReplica(
                    new ReplicaKey(holder.Node, model.Entry.ModelId, slice), !_isFirst && !known.Contains(slice),
                    view.Policy.Timings, now);
            advertised.Add(holder.Node, holder.Verified);
        }
        _seen[model.Entry.ModelId] = new ScannedModel(model, complete, advertised);
    }

    private void ScanNewEpochs(SwarmView view, ModelReplicationSnapshot model, Instant now)
    {
        var timings = view.Policy.Timings;
        foreach (var holder in model.Holders)
        {
            if (holder.Node == self) continue;
            foreach (var slice in holder.Verified.Slices)
            {
                var copy = new ReplicaKey(holder.Node, model.Entry.ModelId, slice);
                if (AuditSchedule.GetEpochAndStart(copy, now.UnixMs, timings).StartMs > _scannedUnixMs)
                    ScheduleReplica(copy, isNew: false, timings, now);
            }
        }
    }

    private void ScheduleReplica(ReplicaKey copy, bool isNew, Timings timings, Instant now)
    {
        // This node retries a replica that it marked as failed, regardless of the schedule, until it clears.
        var hasCredit = tracker.Get(copy).HasCredit;
        if (isNew && !hasCredit) AddRetry(copy, now.MonotonicMs);
        if (!hasCredit || !isNew && queue.Find(copy) is not null) return;
        var (epoch, start) = AuditSchedule.GetEpochAndStart(copy, now.UnixMs, timings);
        if (!isNew && tracker.Get(copy).PassedMs >= start) return;
        var place = Schedule.GetAuditorRank(self, copy, epoch);
        if (place < 0) return;
        if (isNew)
            queue.Add(new ScheduledAudit(
                copy, AuditCause.FirstHolding, now.MonotonicMs + AuditSchedule.GetJitterMs(copy, timings.AuditMs / 480),
                StorageChallengeBlockSelector.MaxLeaves));
        else queue.Add(new ScheduledAudit(copy, AuditCause.Turn, GetTurnMs(copy, epoch, place, timings, now), 1));
    }

    /// <summary>
    /// Returns the monotonic time of this node's turn to audit a replica. A turn that has already passed, as after
    /// starting in mid-period, is rescheduled with a short jitter.
    /// </summary>
    private static long GetTurnMs(ReplicaKey copy, long epoch, int place, Timings timings, Instant now)
    {
        var inMs = AuditSchedule.GetDueMs(copy, epoch, place, timings) - now.UnixMs;
        return now.MonotonicMs + (inMs >= 0 ? inMs : AuditSchedule.GetJitterMs(copy, timings.AuditMs / 6));
    }

    private void DetectRestarts(SwarmView view, Instant now)
    {
        if (ReferenceEquals(_nodes, view.Nodes)) return;
        _nodes = view.Nodes;
        foreach (var (id, node) in view.Nodes)
        {
            if (id == self) continue;
            var isKnown = _started.TryGetValue(id, out var before);
            if (isKnown && node.StartedMs == before) continue;
            // An earlier start time also means a restart: the clock was wrong at one of the two starts.
            if (isKnown) OnHolderRestarted(view, id, now);
            _started[id] = node.StartedMs;
        }
    }

    /// <summary>
    /// Audits a restarted node's replicas early and with more Merkle leaves, to detect data lost in a crash. Applies
    /// only to replicas for which this node is the first auditor.
    /// </summary>
    private void OnHolderRestarted(SwarmView view, NodeId id, Instant now)
    {
        var timings = view.Policy.Timings;
        foreach (var model in view.Watched)
            if (model.Holders.BinarySearch(id) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                {
                    var copy = new ReplicaKey(id, model.Entry.ModelId, slice);
                    if (now.UnixMs - tracker.Get(copy).RestartMs < RestartPeriods * timings.AuditMs) continue;
                    if (Schedule.GetAuditorRank(self, copy, AuditSchedule.GetEpoch(copy, now.UnixMs, timings)) != 0)
                        continue;
                    tracker.NoteRestart(copy, now.UnixMs);
                    // The holder has just started and may still be loading its replicas.
                    queue.Add(new ScheduledAudit(copy, AuditCause.Restart,
                        now.MonotonicMs + timings.StartupQuietMs +
                        AuditSchedule.GetJitterMs(copy, timings.AuditMs / 12),
                        RestartLeaves));
                }
    }

    /// <summary>
    /// Schedules new audits of failed replicas: one Merkle leaf after one audit period, then with exponential backoff,
    /// to limit the effort spent on dishonest nodes.
    /// </summary>
    private void ScheduleRetries(Instant now, Timings timings)
    {
        foreach (var (copy, failedMs) in tracker.Failed)
        {
            var delayMs = Backoff.Compute(
                timings.AuditMs, tracker.Get(copy).Fails - 1, timings.AuditMs << MaxDoublings);
            if (now.UnixMs - failedMs < delayMs || queue.Find(copy) is not null) continue;
            AddRetry(copy, now.MonotonicMs + AuditSchedule.GetJitterMs(copy, timings.AuditMs / 12));
        }
    }

    /// <summary>
    /// Schedules a one-leaf audit of a failed replica. Only if it passes does the longer series of challenges follow
    /// that can clear the failure.
    /// </summary>
    private void AddRetry(ReplicaKey copy, long dueMs) => queue.Add(new ScheduledAudit(
        copy, AuditCause.Failure, dueMs, 1, 1 + AuditTracker.ClearingLeaves / StorageChallengeBlockSelector.MaxLeaves));
}
