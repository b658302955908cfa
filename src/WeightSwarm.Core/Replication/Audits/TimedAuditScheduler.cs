using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Sends timed challenges, which check that a peer stores a replica locally: it must hash random ranges of the slice
/// faster than it could download them. Each holder of a slice challenges every other holder once per
/// <see cref="TimingProfile.TimedChallengeMs"/>, at a fixed pseudo-random moment within an audit window, when the disks
/// are awake anyway. <para>Challenges run one at a time and only while both nodes are online; a missed one is skipped.
/// A late answer counts only if an immediate second challenge is late too, because the first may have waited for a disk
/// to spin up.</para>
/// </summary>
internal sealed class TimedAuditScheduler(NodeId self, CoreOutbox outbox, ReadOnlyMemory<byte> secret)
{
    private const int ScansPerPeriod = 720;

    private readonly SortedSet<(long DueMs, ReplicaKey Copy)> _due = [];
    private readonly SortedSet<ReplicaKey> _repeats = [];
    private (ReplicaKey Copy, Nonce Nonce, long DueMs, bool IsRepeat)? _open;
    private long _scannedUnixMs = long.MinValue, _nextScanMs = long.MaxValue;
    private bool _started;

    public TimedAuditTracker Tracker { get; } = new();

    /// <summary>Monotonic time at which <see cref="Update"/> next has work to do.</summary>
    public long NextDueMs => _open is not null || _due.Count == 0 ? _nextScanMs : Math.Min(_nextScanMs, _due.Min.DueMs);

    public void Update(SwarmView view, Instant now)
    {
        if (!_started || now.MonotonicMs >= _nextScanMs) Scan(view, now);
        _started = true;
        while (_open is null && _due.Count > 0 && _due.Min.DueMs <= now.MonotonicMs)
        {
            var (dueMs, copy) = _due.Min;
            _due.Remove(_due.Min);
            var isRepeat = _repeats.Remove(copy);
            if (CanChallenge(view, copy)) _open = (copy, Challenge(copy, view.Policy.Timings, now), dueMs, isRepeat);
        }
    }

    /// <summary>
    /// Records a timed challenge's outcome. Returns true if the peer's hash of the slice ranges differed from this
    /// node's, in which case the replica must be audited.
    /// </summary>
    public bool OnChallengeEnded(CoreInput.TimedAuditEnded ended)
    {
        if (_open is not { } open || (open.Copy, open.Nonce) != (ended.Copy, ended.Nonce)) return false;
        _open = null;
        if (ended.Outcome == TimedAuditOutcome.Slow && !open.IsRepeat)
        {
            _repeats.Add(open.Copy);
            _due.Add((open.DueMs, open.Copy));
        }
        else Tracker.RecordOutcome(ended.Copy, ended.Outcome);
        return ended.Outcome == TimedAuditOutcome.Different;
    }

    private Nonce Challenge(ReplicaKey copy, TimingProfile timings, Instant now)
    {
        // The sequence number cannot collide with that of an audit or a release.
        var nonce = Nonce.Derive(secret.Span, long.MinValue + now.UnixMs, copy.Model, copy.Slice, copy.Holder);
        outbox.Add(
            new CoreOutput.TimedAuditRequest(
                copy, nonce, HashChallengeRangeSelector.MaxSpans, timings.AuditTimeoutMs));
        return nonce;
    }

    /// <summary>Queues the timed challenges that fall due before the next scan.</summary>
    private void Scan(SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        _nextScanMs = now.MonotonicMs + Math.Max(timings.PlanMs, timings.TimedChallengeMs / ScansPerPeriod);
        var until = now.UnixMs + _nextScanMs - now.MonotonicMs;
        // The first scan, and a scan after the wall clock changed, do not catch up on missed challenges.
        var from = _scannedUnixMs > now.UnixMs - timings.AuditMs && _scannedUnixMs <= until
            ? _scannedUnixMs : now.UnixMs;
        _scannedUnixMs = until;
        foreach (var model in view.Models)
            if (model.Holders.BinarySearch(self) is { } own && !own.Verified.IsEmpty)
                ScanModel(model, own, from, until, timings, now);
        foreach (var copy in Tracker.Copies.Keys.Where(copy => !view.IsAdvertised(copy)).ToList())
            Tracker.Forget(copy);
    }

    private void ScanModel(
        ModelView model, ModelSlicesOnNode own, long from, long until, TimingProfile timings,
        Instant now)
    {
        foreach (var slice in own.Verified.Slices)
        {
            if (model.Entry.SliceLeaves[slice] < HashChallengeRangeSelector.MinLeaves
                || own.Unavailable.Contains(slice))
                continue;
            foreach (var holder in model.Holders)
            {
                if (holder.Node == self || !holder.Verified.Contains(slice)) continue;
                var copy = new ReplicaKey(holder.Node, model.Entry.ModelId, slice);
                var due = GetChallengeTimeMs(copy, from, timings);
                if (due < until) _due.Add((now.MonotonicMs + Math.Max(0, due - now.UnixMs), copy));
            }
        }
    }

    /// <summary>Returns the Unix time of a replica's first challenge from <paramref name="from"/> on.</summary>
    private long GetChallengeTimeMs(ReplicaKey copy, long from, TimingProfile timings)
    {
        var hash = SplitMix64.Mix(
            RendezvousHashing.Draw(RendezvousHashing.ComputeOrderDigest(self.Hash, copy.Model) + (ulong)copy.Slice,
            RendezvousHashing.ComputeNodeDigest(copy.Holder)));
        var offset = MoveIntoWindow((long)Math.BigMul(hash, (ulong)timings.TimedChallengeMs, out _), timings);
        var start = from - from % timings.TimedChallengeMs + offset;
        return start >= from ? start : start + timings.TimedChallengeMs;
    }

    /// <summary>
    /// Moves a time into the latest audit window to have started. Avoids the first sixth of the window, so that audits
    /// have usually woken the peer's disk and spin-up does not delay the answer.
    /// </summary>
    private static long MoveIntoWindow(long ms, TimingProfile timings)
    {
        var startMs = AuditTimeWindows.GetStartMs(AuditTimeWindows.GetWindow(ms, timings), timings);
        var lengthMs = AuditTimeWindows.GetLengthMs(0, timings);
        return startMs + lengthMs / 6 + (ms - startMs) % (lengthMs - lengthMs / 6);
    }

    private bool CanChallenge(SwarmView view, ReplicaKey copy) =>
        view.IsAdvertised(copy) && view.IsAdvertised(copy with { Holder = self }) &&
        view.Nodes.TryGetValue(copy.Holder, out var node) && node.AbsentSinceMs is null &&
        !view.FailedAudits.ContainsKey(copy);
}
