using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Audits other nodes' replicas: issues the challenges to prove possession, records the verdicts and builds this node's
/// audit report. Never blocks: the daemon does the I/O and reports each challenge's outcome.
/// </summary>
internal sealed class AuditRunner(
    NodeId self, CoreOutbox outbox, ReadOnlyMemory<byte> secret, GossipRecordSet records)
{
    /// <summary>
    /// Soft limit on the number of audit histories, one per replica. Above it, a history is deleted if its last pass is
    /// outdated and it has no failure or denial.
    /// </summary>
    internal const int MaxHistories = 50_000;

    // MaxTries is for audits without a clear answer, except routine ones, which the next window repeats.
    private const int MaxConcurrent = 16, MaxTries = 3;
    private const int BurstLeaves = ChallengeLeafSelector.MaxLeaves,
        BurstChallenges = AuditTracker.ClearingLeaves / ChallengeLeafSelector.MaxLeaves;
    // The size of one leaf with its Merkle path, and the upload rate that a challenge's timeout allows for.
    private const int ProofBytes = 17_200, BytesPerSecond = 50_000;

    private readonly AuditQueue _queue = new();
    private readonly SortedDictionary<ReplicaKey, (Nonce Nonce, ScheduledAudit Audit)> _open = [];
    private readonly SortedSet<ReplicaKey> _unsaved = [];
    private readonly SortedDictionary<NodeId, long> _suspectMs = [];
    private DueAuditFinder? _finder;
    private long? _unreportedMs;
    private long _reportedMs = long.MinValue, _saveDueMs = long.MaxValue;
    private bool _republish;

    public AuditTracker Tracker { get; } = new();

    /// <summary>Number of audit challenges sent since startup, and of Merkle leaves requested in them.</summary>
    public (long Challenges, long Leaves) Issued { get; private set; }

    /// <summary>
    /// Monotonic time of the next audit work: finding replicas to audit, sending a challenge or saving results.
    /// </summary>
    public long NextDueMs => Math.Min(Math.Min(_finder?.NextMs ?? long.MaxValue, _saveDueMs),
        IsFull ? long.MaxValue : _queue.NextDueMs);

    /// <summary>Whether so many challenges are open that no other may start.</summary>
    public bool IsFull => _open.Count >= MaxConcurrent;

    /// <summary>Whether a node has yet to answer a challenge. It gets one at a time.</summary>
    public bool IsChallenging(NodeId holder) => _queue.IsChallenged(holder);

    /// <summary>Whether an outcome belongs to a challenge that is still open.</summary>
    public bool Awaits(CoreInput.AuditEnded ended) =>
        _open.TryGetValue(ended.Copy, out var open) && open.Nonce == ended.Nonce;

    /// <summary>
    /// Asks for one block now, and does not retry. The runner must not be full or challenging the node.
    /// </summary>
    public void Challenge(ReplicaKey copy, SwarmView view, Instant now) =>
        Send(new ScheduledAudit(copy, AuditCause.MissingProof, now.MonotonicMs, Leaves: 1), view.Policy.Timings, now);

    public void Restore(IEnumerable<KeyValuePair<ReplicaKey, ReplicaAuditHistory>> saved)
    {
        foreach (var (copy, history) in saved) Tracker.Put(copy, history);
    }

    /// <summary>Republishes the audit report at the next tick, because some nodes may have dropped it.</summary>
    public void Republish() => _republish |= Tracker.Copies.Count > 0 || _reportedMs != long.MinValue;

    public V1.AuditReport? BuildReportIfDue(TimingProfile timings, Instant now)
    {
        if (now.MonotonicMs < GetReportDueMs(timings)) return null;
        (_unreportedMs, _reportedMs, _republish) = (null, now.MonotonicMs, false);
        CorrectFutureTimes(timings, now);
        return AuditReportCodec.Write(Tracker.Copies, now.UnixMs, timings);
    }

    /// <summary>Looks for replicas to audit, if the view has changed or a new audit window has started.</summary>
    public void Scan(SwarmView view, Instant now)
    {
        _finder ??= new DueAuditFinder(self, Tracker, _queue, FindReport);
        if (_finder.IsWindowDue(view.Policy.Timings, now))
        {
            CorrectFutureTimes(view.Policy.Timings, now);
            Prune(view, now);
        }
        _finder.Run(view, now);
    }

    public void Update(SwarmView view, Instant now)
    {
        while (!IsFull && _queue.NextDueMs <= now.MonotonicMs)
            StartChallenge(_queue.Dequeue(now.MonotonicMs), view, now);
        if (now.MonotonicMs < _saveDueMs) return;
        foreach (var copy in _unsaved) outbox.Add(new CoreOutput.SaveAuditHistoryRequest(copy, Tracker.Get(copy)));
        _unsaved.Clear();
        _saveDueMs = long.MaxValue;
    }

    /// <summary>
    /// Records a challenge's outcome. Returns true if the replica failed or was cleared of a failure, either of which
    /// affects the slice's replica count.
    /// </summary>
    public bool OnAuditEnded(CoreInput.AuditEnded ended, SwarmView view, bool breakerOpen, Instant now)
    {
        if (!Awaits(ended) || !_open.Remove(ended.Copy, out var open)) return false;
        var (audit, timings) = (open.Audit, view.Policy.Timings);
        var context = new AuditVerdictContext(
            now.UnixMs, view.IsAdvertised(ended.Copy), GetStartMs(view, ended.Copy.Holder), breakerOpen);
        var before = Tracker.Get(ended.Copy);
        var verdict = Tracker.RecordOutcome(ended.Copy, ended.Outcome, audit.Leaves, context, timings, ended.Fault);
        Save(ended.Copy, before, timings, now);
        switch (verdict)
        {
            case AuditVerdict.Passed or AuditVerdict.Cleared:
                _unreportedMs ??= now.MonotonicMs;
                if (audit.Challenges > 1)
                    _queue.Add(audit with
                    {
                        Challenges = audit.Challenges - 1,
                        Leaves = ChallengeLeafSelector.MaxLeaves,
                        DueMs = now.MonotonicMs + GetGapMs(timings),
                    });
                break;
            case AuditVerdict.Denied:
                _queue.Add(
                    new ScheduledAudit(ended.Copy, AuditCause.Denial, now.MonotonicMs + timings.AuditConfirmMs, 1));
                break;
            case AuditVerdict.Failed:
                AuditOtherReplicas(view, ended.Copy, now);
                break;
            case AuditVerdict.Inconclusive when audit.Cause == AuditCause.MissingProof:
                break;
            case AuditVerdict.Inconclusive when audit.Cause == AuditCause.Routine:
                // The next window repeats the turn. A retry before that would wake the holder's disks.
                if (ended.Outcome == StorageChallengeOutcome.Offline) _finder!.RecordMissed(ended.Copy.Holder);
                break;
            case AuditVerdict.Inconclusive when context.IsAdvertised && audit.Tries + 1 < MaxTries:
                _queue.Add(audit with { Tries = audit.Tries + 1, DueMs = now.MonotonicMs + GetRetryDelayMs(timings) });
                break;
        }
        _queue.OnChallengeEnded(ended.Copy.Holder, timedOut: ended.Outcome == StorageChallengeOutcome.Offline);
        return verdict is AuditVerdict.Failed or AuditVerdict.Cleared;
    }

    private Record? FindReport(NodeId auditor) => AuditReportCodec.Find(records, auditor);

    /// <summary>
    /// Saves a replica's audit history: immediately if the replica is or was marked as failed, or if a denial was
    /// recorded or cleared. Other results are batched, since losing one only causes another audit.
    /// </summary>
    private void Save(ReplicaKey copy, ReplicaAuditHistory before, TimingProfile timings, Instant now)
    {
        var after = Tracker.Get(copy);
        if (!before.HasCredit || !after.HasCredit || before.DeniedMs != after.DeniedMs)
            outbox.Add(new CoreOutput.SaveAuditHistoryRequest(copy, after));
        else if (_unsaved.Add(copy)) _saveDueMs = Math.Min(_saveDueMs, now.MonotonicMs + timings.AuditMs / 288);
    }

    private void StartChallenge(ScheduledAudit audit, SwarmView view, Instant now)
    {
        var (copy, timings) = (audit.Copy, view.Policy.Timings);
        var isTurn = audit.Cause == AuditCause.Routine;
        if (!view.IsAdvertised(copy)) return;
        if (isTurn && HasPassed(copy, view, now)) return;
        // A replica that has failed meanwhile is retried on a schedule of its own.
        if (audit.Cause == AuditCause.NewReplica && !Tracker.Get(copy).HasCredit) return;
        // A holder that is away would only keep a challenge open until it times out; retry once it may be back.
        if (!view.Nodes.TryGetValue(copy.Holder, out var holder) || holder.IsAway)
        {
            if (isTurn) _finder!.RecordMissed(copy.Holder);
            else if (audit.Tries + 1 < MaxTries * 4)
                _queue.Add(audit with { Tries = audit.Tries + 1, DueMs = now.MonotonicMs + GetRetryDelayMs(timings) });
            return;
        }
        Send(audit, timings, now);
    }

    private void Send(ScheduledAudit audit, TimingProfile timings, Instant now)
    {
        var copy = audit.Copy;
        // The sequence number is negative so that it cannot collide with that of a release.
        var nonce = Nonce.Derive(secret.Span, -now.UnixMs, copy.Model, copy.Slice, copy.Holder);
        _open.Add(copy, (nonce, audit));
        // A holder drops the challenges beyond its limit, which shows as a timeout.
        var gapMs = audit.Cause == AuditCause.Routine && !_queue.HasTimedOut(copy.Holder)
            ? AuditTimeWindows.GetRoutineGapMs(timings) : GetGapMs(timings);
        _queue.OnChallengeStarted(copy.Holder, now.MonotonicMs + gapMs);
        Issued = (Issued.Challenges + 1, Issued.Leaves + audit.Leaves);
        outbox.Add(new CoreOutput.AuditChallengeRequest(copy, nonce, audit.Leaves,
            timings.AuditTimeoutMs + audit.Leaves * 1000L * ProofBytes / BytesPerSecond));
    }

    /// <summary>Whether the replica has passed an audit in this audit cycle, by this or another auditor.</summary>
    private bool HasPassed(ReplicaKey copy, SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        var since = RoutineAuditPlanner.GetSufficientPassMs(copy.Holder, now.UnixMs, timings);
        return Tracker.Get(copy).PassedMs >= since
            || _finder!.GetAuditors(copy, RoutineAuditPlanner.GetEpoch(copy, now.UnixMs, timings), view, now).Any(
                auditor => auditor != self && FindReport(auditor) is { } report
                    && AuditReportCodec.GetPassedMs(report, copy, timings) >= since);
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
        foreach (var model in view.Models)
            if (model.Holders.FirstOrDefault(h => h.Node == failed.Holder) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                    if (new ReplicaKey(holder.Node, model.Entry.ModelId, slice) is var copy && copy != failed)
                        AuditSuspect(copy, dueMs += GetGapMs(timings));
    }

    /// <summary>Schedules a burst of challenges for a replica at a monotonic time.</summary>
    internal void AuditSuspect(ReplicaKey copy, long dueMs) =>
        _queue.Add(new ScheduledAudit(copy, AuditCause.Failure, dueMs, BurstLeaves, BurstChallenges));

    private void CorrectFutureTimes(TimingProfile timings, Instant now)
    {
        foreach (var copy in Tracker.CorrectFutureTimes(now.UnixMs, timings))
            outbox.Add(new CoreOutput.SaveAuditHistoryRequest(copy, Tracker.Get(copy)));
    }

    /// <summary>
    /// Deletes the audit histories of replicas that are no longer advertised and were last audited long ago. Also
    /// applies <see cref="MaxHistories"/>: auditors change every epoch, so a node would otherwise collect a history for
    /// every replica in the network.
    /// </summary>
    private void Prune(SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        var oldestMs = now.UnixMs - Math.Max(timings.LostMs, 4 * timings.AuditMs);
        var outdatedMs = Tracker.Copies.Count > MaxHistories ? now.UnixMs - AuditReportCodec.GetFreshMs(timings) : 0;
        bool IsUnused(ReplicaKey copy, ReplicaAuditHistory history)
        {
            if (history.RestartMs >= oldestMs) return false;
            var isOutdatedPass = history is { HasCredit: true, DeniedMs: 0 } && history.PassedMs < outdatedMs;
            if (isOutdatedPass) return true;
            return Math.Max(history.PassedMs, history.FailedMs) < oldestMs && !view.IsAdvertised(copy);
        }
        foreach (var (copy, _) in Tracker.Copies.Where(copy => IsUnused(copy.Key, copy.Value)).ToList())
        {
            _unsaved.Remove(copy);
            Tracker.Forget(copy);
            outbox.Add(new CoreOutput.SaveAuditHistoryRequest(copy, null));
        }
        _suspectMs.RemoveWhere((_, atMs) => now.MonotonicMs - atMs >= timings.AuditMs);
    }

    private static long GetStartMs(SwarmView view, NodeId holder) =>
        view.Nodes.TryGetValue(holder, out var node) ? node.StartedMs : 0;

    private static long GetGapMs(TimingProfile timings) => Math.Max(1, timings.PlanMs / 24);

    private static long GetRetryDelayMs(TimingProfile timings) => timings.AuditMs / 12;

    /// <summary>
    /// Returns the monotonic time at which this node should next publish its audit results. That is soon after a
    /// replica passes an audit, but at most four times per audit period. The delay is longer while routine audits are
    /// queued, so that one report covers them all.
    /// </summary>
    public long GetReportDueMs(TimingProfile timings) => _republish ? long.MinValue
        : _unreportedMs is not { } since ? long.MaxValue
        : Math.Max(
            since + timings.AuditMs / (_queue.HasRoutineAudits ? 6 : 60),
            _reportedMs == long.MinValue ? since : _reportedMs + timings.AuditMs / 4);
}
