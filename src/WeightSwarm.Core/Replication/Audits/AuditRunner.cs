using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Runs this node's audits: tracks pending audits, open challenges and verdicts, and builds the audit report. Never
/// blocks: the I/O layer sends the challenges and reports their outcomes.
/// </summary>
internal sealed class AuditRunner(
    NodeId self, CoreOutputCollector outbox, ReadOnlyMemory<byte> secret, GossipRecordSet records)
{
    private const int MaxConcurrent = 16, MaxTries = 3;
    private const int BurstLeaves = StorageChallengeBlockSelector.MaxLeaves,
        BurstChallenges = AuditTracker.ClearingLeaves / StorageChallengeBlockSelector.MaxLeaves;
    private const int ProofBytes = 17_200, BytesPerSecond = 50_000;

    private readonly AuditQueue _queue = new();
    private readonly SortedDictionary<ReplicaKey, (Nonce Nonce, ScheduledAudit Audit)> _open = [];
    private readonly SortedSet<NodeId> _challengedHolders = [];
    private readonly SortedDictionary<NodeId, long> _suspectMs = [];
    private AuditAssignmentScanner? _scanner;
    private long? _unreportedMs;
    private long _reportedMs = long.MinValue;
    private bool _republish;

    public AuditTracker Tracker { get; } = new();

    /// <summary>Number of audit challenges sent since startup, and of Merkle leaves requested in them.</summary>
    public (long Challenges, long Leaves) Issued { get; private set; }

    /// <summary>Time (monotonic) of the next scan or challenge.</summary>
    public long NextDueMs => Math.Min(
        _scanner?.NextMs ?? long.MaxValue, _open.Count < MaxConcurrent ? _queue.NextDueMs : long.MaxValue);

    public void Restore(IEnumerable<KeyValuePair<ReplicaKey, ReplicaAuditHistory>> saved)
    {
        foreach (var (copy, audits) in saved) Tracker.Restore(copy, audits);
    }

    /// <summary>Republishes the report at the next tick, because some nodes may have dropped it.</summary>
    public void Republish() => _republish |= Tracker.Copies.Count > 0 || _reportedMs != long.MinValue;

    public V1.AuditReport? BuildReportIfDue(Timings timings, Instant now)
    {
        if (now.MonotonicMs < GetReportDueMs(timings)) return null;
        (_unreportedMs, _reportedMs, _republish) = (null, now.MonotonicMs, false);
        CorrectFutureTimes(timings, now);
        return AuditReportCodec.Write(Tracker.Copies, now.UnixMs, timings);
    }

    /// <summary>Scans for replicas to audit if the network view has changed or an audit period has started.</summary>
    public void Scan(SwarmView view, Instant now)
    {
        _scanner ??= new AuditAssignmentScanner(self, Tracker, _queue);
        if (!_scanner.IsDue(view, now)) return;
        if (_scanner.IsEpochDue(now))
        {
            CorrectFutureTimes(view.Policy.Timings, now);
            Prune(view, now);
        }
        _scanner.Run(view, now);
    }

    public void Update(SwarmView view, Instant now)
    {
        while (_open.Count < MaxConcurrent && _queue.NextDueMs <= now.MonotonicMs)
            StartChallenge(_queue.Dequeue(), view, now);
    }

    /// <summary>Handles the end of a challenge. Returns whether the set of counted replicas changed.</summary>
    public bool OnAuditEnded(CoreInput.AuditEnded ended, SwarmView view, bool breakerOpen, Instant now)
    {
        if (!_open.TryGetValue(ended.Copy, out var open) || open.Nonce != ended.Nonce) return false;
        _open.Remove(ended.Copy);
        _challengedHolders.Remove(ended.Copy.Holder);
        var (audit, timings) = (open.Audit, view.Policy.Timings);
        var context = new ConditionsAtAuditEnd(
            now.UnixMs, IsAdvertised(view, ended.Copy), GetStartMs(view, ended.Copy.Holder), breakerOpen);
        var verdict = Tracker.RecordOutcome(ended.Copy, ended.Outcome, audit.Leaves, context, timings, ended.Fault);
        outbox.Add(new CoreOutput.SaveAudits(ended.Copy, Tracker.Get(ended.Copy)));
        switch (verdict)
        {
            case AuditVerdict.Passed or AuditVerdict.Cleared:
                _unreportedMs ??= now.MonotonicMs;
                if (audit.Challenges > 1)
                    Add(audit with
                    {
                        Challenges = audit.Challenges - 1,
                        Leaves = StorageChallengeBlockSelector.MaxLeaves,
                        DueMs = now.MonotonicMs + GetGapMs(timings),
                    });
                break;
            case AuditVerdict.Denied:
                Add(new ScheduledAudit(ended.Copy, AuditCause.Denial, now.MonotonicMs + timings.AuditConfirmMs, 1));
                break;
            case AuditVerdict.Failed:
                AuditOtherReplicas(view, ended.Copy, now);
                break;
            case AuditVerdict.Inconclusive when context.IsAdvertised && audit.Tries + 1 < MaxTries:
                Add(audit with { Tries = audit.Tries + 1, DueMs = now.MonotonicMs + GetRetryDelayMs(timings) });
                break;
        }
        return verdict is AuditVerdict.Failed or AuditVerdict.Cleared;
    }

    /// <summary>
    /// Schedules a series of Merkle proof challenges after a timed hash mismatch. The proofs are verified against the
    /// manifest, so they show which node has the wrong data.
    /// </summary>
    public void ConfirmMismatch(ReplicaKey copy, Instant now) =>
        Add(new ScheduledAudit(copy, AuditCause.Failure, now.MonotonicMs, BurstLeaves, BurstChallenges));

    private void Add(ScheduledAudit audit) => _queue.Add(audit);

    private void StartChallenge(ScheduledAudit audit, SwarmView view, Instant now)
    {
        var (copy, timings) = (audit.Copy, view.Policy.Timings);
        if (!IsAdvertised(view, copy) || IsPassedByOthers(audit, view, now)) return;
        if (_challengedHolders.Contains(copy.Holder))
        {
            Add(audit with { DueMs = now.MonotonicMs + GetGapMs(timings) });
            return;
        }
        // An offline holder is not challenged; retry once it may be back.
        if (!view.Nodes.TryGetValue(copy.Holder, out var holder) || holder.AbsentSinceMs is not null)
        {
            if (audit.Tries + 1 < MaxTries * 4)
                Add(audit with { Tries = audit.Tries + 1, DueMs = now.MonotonicMs + GetRetryDelayMs(timings) });
            return;
        }
        // The sequence number is negative so that it cannot collide with that of a release.
        var nonce = Nonce.Derive(secret.Span, -now.UnixMs, copy.Model, copy.Slice, copy.Holder);
        _open.Add(copy, (nonce, audit));
        _challengedHolders.Add(copy.Holder);
        Issued = (Issued.Challenges + 1, Issued.Leaves + audit.Leaves);
        outbox.Add(new CoreOutput.RequestAudit(copy, nonce, audit.Leaves,
            timings.AuditTimeoutMs + audit.Leaves * 1000L * ProofBytes / BytesPerSecond));
    }

    /// <summary>Whether another auditor has reported that the replica passed in the current audit period.</summary>
    private bool IsPassedByOthers(ScheduledAudit audit, SwarmView view, Instant now)
    {
        if (audit.Cause != AuditCause.Turn) return false;
        var timings = view.Policy.Timings;
        var epoch = AuditSchedule.GetEpoch(audit.Copy, now.UnixMs, timings);
        // Reports round times down, so allow for one rounding unit before the start of the epoch.
        var start = AuditSchedule.GetStartMs(
            audit.Copy, epoch, timings) - timings.AuditMs / AuditReportCodec.PartsPerPeriod;
        return _scanner!.GetAuditors(audit.Copy, epoch, view, now).Any(auditor => auditor != self &&
            AuditReportCodec.Find(records, auditor) is { } report
            && AuditReportCodec.GetPassedMs(report, audit.Copy, timings) >= start);
    }

    /// <summary>
    /// After a node fails an audit, schedules a series of challenges for each of its other replicas. Does so at most
    /// once per audit period.
    /// </summary>
    private void AuditOtherReplicas(SwarmView view, ReplicaKey failed, Instant now)
    {
        var timings = view.Policy.Timings;
        if (_suspectMs.TryGetValue(failed.Holder, out var at) && now.MonotonicMs - at < timings.AuditMs) return;
        _suspectMs[failed.Holder] = now.MonotonicMs;
        var dueMs = now.MonotonicMs;
        foreach (var model in view.Watched)
            if (model.Holders.FirstOrDefault(h => h.Node == failed.Holder) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                    if (new ReplicaKey(holder.Node, model.Entry.ModelId, slice) is var copy && copy != failed)
                        Add(new ScheduledAudit(
                            copy, AuditCause.Failure, dueMs += GetGapMs(timings), BurstLeaves, BurstChallenges));
    }

    private void CorrectFutureTimes(Timings timings, Instant now)
    {
        foreach (var copy in Tracker.CorrectFutureTimes(now.UnixMs, timings))
            outbox.Add(new CoreOutput.SaveAudits(copy, Tracker.Get(copy)));
    }

    /// <summary>Deletes the history of replicas that are no longer advertised and have long been inactive.</summary>
    private void Prune(SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        foreach (var (copy, audits) in Tracker.Copies.ToList())
        {
            var last = Math.Max(audits.PassedMs, Math.Max(audits.FailedMs, audits.RestartMs));
            if (now.UnixMs - last <= Math.Max(timings.LostMs, 4 * timings.AuditMs) || IsAdvertised(view, copy))
                continue;
            Tracker.Forget(copy);
            outbox.Add(new CoreOutput.SaveAudits(copy, null));
        }
        foreach (var (holder, at) in _suspectMs.ToList())
            if (now.MonotonicMs - at >= timings.AuditMs)
                _suspectMs.Remove(holder);
    }

    private static bool IsAdvertised(SwarmView view, ReplicaKey copy) =>
        view.Find(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Verified.Contains(copy.Slice) && !holder.Away.Contains(copy.Slice);

    private static long GetStartMs(SwarmView view, NodeId holder) =>
        view.Nodes.TryGetValue(holder, out var node) ? node.StartedMs : 0;

    private static long GetGapMs(Timings timings) => Math.Max(1, timings.PlanMs / 24);

    private static long GetRetryDelayMs(Timings timings) => timings.AuditMs / 12;

    /// <summary>
    /// Returns the monotonic time at which the next audit report is due: soon after the first unreported passed audit,
    /// but at most four times per audit period.
    /// </summary>
    public long GetReportDueMs(Timings timings) => _republish ? long.MinValue
        : _unreportedMs is not { } since ? long.MaxValue
        : Math.Max(
            since + timings.AuditMs / 60, _reportedMs == long.MinValue ? since : _reportedMs + timings.AuditMs / 4);
}
