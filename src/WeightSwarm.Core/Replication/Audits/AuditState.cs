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
/// blocks: the driver sends the challenges and reports their outcomes.
/// </summary>
internal sealed class AuditState(NodeId self, Outbox outbox, ReadOnlyMemory<byte> secret, RecordSet records)
{
    private const int MaxAtOnce = 16, MaxTries = 3;
    private const int BurstLeaves = LeafDraw.Most, BurstChallenges = AuditBook.ClearingLeaves / LeafDraw.Most;
    private const int ProofBytes = 17_200, BytesPerSecond = 50_000;

    private readonly AuditDuties _duties = new();
    private readonly SortedDictionary<CopyKey, (Nonce Nonce, AuditDuty Duty)> _asked = [];
    private readonly SortedSet<NodeId> _askedOf = [];
    private readonly SortedDictionary<NodeId, long> _suspectMs = [];
    private AuditSurvey? _survey;
    private long? _unreportedMs;
    private long _reportedMs = long.MinValue;
    private bool _reportsAgain;

    /// <summary>This node's verdicts.</summary>
    public AuditBook Book { get; } = new();

    /// <summary>Number of challenges and leaves requested since startup.</summary>
    public (long Challenges, long Leaves) Asked { get; private set; }

    /// <summary>Time (monotonic) of the next scan or challenge.</summary>
    public long NextDueMs => Math.Min(
        _survey?.NextMs ?? long.MaxValue, _asked.Count < MaxAtOnce ? _duties.NextDueMs : long.MaxValue);

    /// <summary>Restores the verdicts saved by an earlier run.</summary>
    public void Restore(IEnumerable<KeyValuePair<CopyKey, CopyAudits>> kept)
    {
        foreach (var (copy, audits) in kept) Book.Restore(copy, audits);
    }

    /// <summary>Republishes the report at the next tick, because some nodes may have dropped it.</summary>
    public void PublishAgain() => _reportsAgain |= Book.Copies.Count > 0 || _reportedMs != long.MinValue;

    /// <summary>Returns a report of the passed audits if one is due, otherwise null.</summary>
    public V1.AuditReport? Report(Pace pace, Instant now)
    {
        if (now.MonotonicMs < ReportDueMs(pace)) return null;
        (_unreportedMs, _reportedMs, _reportsAgain) = (null, now.MonotonicMs, false);
        CorrectFutureTimes(pace, now);
        return AuditReports.Write(Book.Copies, now.UnixMs, pace);
    }

    /// <summary>Scans for replicas to audit if the view has changed or new epochs have started.</summary>
    public void Survey(SwarmView view, Instant now)
    {
        _survey ??= new AuditSurvey(self, Book, _duties);
        if (!_survey.IsDue(view, now)) return;
        if (_survey.IsTurn(now))
        {
            CorrectFutureTimes(view.Policy.Pace, now);
            Prune(view, now);
        }
        _survey.Run(view, now);
    }

    /// <summary>Issues the challenges that are due.</summary>
    public void Update(SwarmView view, Instant now)
    {
        while (_asked.Count < MaxAtOnce && _duties.NextDueMs <= now.MonotonicMs) Begin(_duties.Take(), view, now);
    }

    /// <summary>Handles the end of a challenge. Returns whether the set of counted replicas changed.</summary>
    public bool Ended(CoreInput.AuditEnded ended, SwarmView view, bool storm, Instant now)
    {
        if (!_asked.TryGetValue(ended.Copy, out var asked) || asked.Nonce != ended.Nonce) return false;
        _asked.Remove(ended.Copy);
        _askedOf.Remove(ended.Copy.Holder);
        var (duty, pace) = (asked.Duty, view.Policy.Pace);
        var moment = new AuditMoment(
            now.UnixMs, IsClaimed(view, ended.Copy), StartOf(view, ended.Copy.Holder), storm);
        var verdict = Book.Enter(ended.Copy, ended.Outcome, duty.Leaves, moment, pace, ended.Fault);
        outbox.Add(new CoreOutput.AuditsKept(ended.Copy, Book.Of(ended.Copy)));
        switch (verdict)
        {
            case AuditVerdict.Passed or AuditVerdict.Cleared:
                _unreportedMs ??= now.MonotonicMs;
                if (duty.Challenges > 1)
                    Add(duty with
                    {
                        Challenges = duty.Challenges - 1,
                        Leaves = LeafDraw.Most,
                        DueMs = now.MonotonicMs + GapMs(pace),
                    });
                break;
            case AuditVerdict.Denied:
                Add(new AuditDuty(ended.Copy, AuditCause.Denial, now.MonotonicMs + pace.AuditConfirmMs, 1));
                break;
            case AuditVerdict.Failed:
                Suspect(view, ended.Copy, now);
                break;
            case AuditVerdict.Open when moment.IsClaimed && duty.Tries + 1 < MaxTries:
                Add(duty with { Tries = duty.Tries + 1, DueMs = now.MonotonicMs + LaterMs(pace) });
                break;
        }
        return verdict is AuditVerdict.Failed or AuditVerdict.Cleared;
    }

    /// <summary>
    /// Schedules a burst audit after a timed hash mismatch. Leaves are verified against the manifest, so they show
    /// which side has the wrong data.
    /// </summary>
    public void Confirm(CopyKey copy, Instant now) =>
        Add(new AuditDuty(copy, AuditCause.Failure, now.MonotonicMs, BurstLeaves, BurstChallenges));

    private void Add(AuditDuty duty) => _duties.Add(duty);

    private void Begin(AuditDuty duty, SwarmView view, Instant now)
    {
        var (copy, pace) = (duty.Copy, view.Policy.Pace);
        if (!IsClaimed(view, copy) || IsPassedByOthers(duty, view, now)) return;
        if (_askedOf.Contains(copy.Holder))
        {
            Add(duty with { DueMs = now.MonotonicMs + GapMs(pace) });
            return;
        }
        // An offline holder is not challenged; retry once it may be back.
        if (!view.Nodes.TryGetValue(copy.Holder, out var holder) || holder.AbsentSinceMs is not null)
        {
            if (duty.Tries + 1 < MaxTries * 4)
                Add(duty with { Tries = duty.Tries + 1, DueMs = now.MonotonicMs + LaterMs(pace) });
            return;
        }
        // The sequence number is negative so that it cannot collide with that of a release.
        var nonce = Nonce.Derive(secret.Span, -now.UnixMs, copy.Model, copy.Slice, copy.Holder);
        _asked.Add(copy, (nonce, duty));
        _askedOf.Add(copy.Holder);
        Asked = (Asked.Challenges + 1, Asked.Leaves + duty.Leaves);
        outbox.Add(new CoreOutput.AskAudit(copy, nonce, duty.Leaves,
            pace.AuditPatienceMs + duty.Leaves * 1000L * ProofBytes / BytesPerSecond));
    }

    /// <summary>Whether another auditor has reported a pass of the replica in this epoch.</summary>
    private bool IsPassedByOthers(AuditDuty duty, SwarmView view, Instant now)
    {
        if (duty.Cause != AuditCause.Turn) return false;
        var pace = view.Policy.Pace;
        var epoch = AuditSchedule.EpochOf(duty.Copy, now.UnixMs, pace);
        // Reports round times down, so allow for one rounding unit before the start of the epoch.
        var start = AuditSchedule.StartMs(duty.Copy, epoch, pace) - pace.AuditMs / AuditReports.PartsPerPeriod;
        return _survey!.AuditorsOf(duty.Copy, epoch, view, now).Any(auditor => auditor != self &&
            AuditReports.Of(records, auditor) is { } report && AuditReports.PassedMs(report, duty.Copy, pace) >= start);
    }

    /// <summary>Schedules a burst audit of each of a failed holder's other replicas, at most once per period.</summary>
    private void Suspect(SwarmView view, CopyKey failed, Instant now)
    {
        var pace = view.Policy.Pace;
        if (_suspectMs.TryGetValue(failed.Holder, out var at) && now.MonotonicMs - at < pace.AuditMs) return;
        _suspectMs[failed.Holder] = now.MonotonicMs;
        var dueMs = now.MonotonicMs;
        foreach (var model in view.Watched)
            if (model.Holders.FirstOrDefault(h => h.Node == failed.Holder) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                    if (new CopyKey(holder.Node, model.Entry.ModelId, slice) is var copy && copy != failed)
                        Add(new AuditDuty(
                            copy, AuditCause.Failure, dueMs += GapMs(pace), BurstLeaves, BurstChallenges));
    }

    private void CorrectFutureTimes(Pace pace, Instant now)
    {
        foreach (var copy in Book.CorrectFutureTimes(now.UnixMs, pace))
            outbox.Add(new CoreOutput.AuditsKept(copy, Book.Of(copy)));
    }

    /// <summary>Deletes the history of replicas that are no longer advertised and have long been inactive.</summary>
    private void Prune(SwarmView view, Instant now)
    {
        var pace = view.Policy.Pace;
        foreach (var (copy, audits) in Book.Copies.ToList())
        {
            var last = Math.Max(audits.PassedMs, Math.Max(audits.FailedMs, audits.RestartMs));
            if (now.UnixMs - last <= Math.Max(pace.LostMs, 4 * pace.AuditMs) || IsClaimed(view, copy)) continue;
            Book.Forget(copy);
            outbox.Add(new CoreOutput.AuditsKept(copy, null));
        }
        foreach (var (holder, at) in _suspectMs.ToList())
            if (now.MonotonicMs - at >= pace.AuditMs)
                _suspectMs.Remove(holder);
    }

    private static bool IsClaimed(SwarmView view, CopyKey copy) =>
        view.Models.BinarySearch(copy.Model) is { } model && model.Holders.BinarySearch(copy.Holder) is { } holder &&
        holder.Verified.Contains(copy.Slice) && !holder.Away.Contains(copy.Slice);

    private static long StartOf(SwarmView view, NodeId holder) =>
        view.Nodes.TryGetValue(holder, out var node) ? node.StartedMs : 0;

    private static long GapMs(Pace pace) => Math.Max(1, pace.PlanMs / 24);

    private static long LaterMs(Pace pace) => pace.AuditMs / 12;

    /// <summary>
    /// Returns the time (monotonic) at which the next report is due: soon after the first unpublished pass, but at most
    /// four times per period.
    /// </summary>
    public long ReportDueMs(Pace pace) => _reportsAgain ? long.MinValue
        : _unreportedMs is not { } since ? long.MaxValue
        : Math.Max(since + pace.AuditMs / 60, _reportedMs == long.MinValue ? since : _reportedMs + pace.AuditMs / 4);
}
