using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Computes when gossip next has periodic work. Covers everything that a tick checks except broadcast, which has its
/// own timer.
/// </summary>
internal sealed class GossipTimes(
    Sessions sessions, RecordSet records, Probes probes, IdleStreams idle, AntiEntropy antiEntropy,
    BucketComparisons bucketComparisons, Overlay overlay, Dialler dialler, Addresses addresses)
{
    // The due time of each stream, in session order. May be early if frames have postponed it since.
    private long[] _dues = [];
    private long _overlayDueMs;

    /// <summary>
    /// Returns the monotonic time of the next work if no input arrives; the current time if work is due at every tick.
    /// <paramref name="isPutOff"/> means that all inputs since the last call only postponed deadlines.
    /// </summary>
    public long NextDueMs(Instant now, bool isPutOff)
    {
        if (!isPutOff || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(overlay.AskDueMs(), dialler.NextDueMs(now));
        var due = Math.Min(bucketComparisons.EndMs, Math.Min(SessionsDueMs(now, isPutOff), _overlayDueMs));
        return addresses.HasPeers ? Math.Min(due, antiEntropy.VisitDueMs) : due;
    }

    /// <summary>
    /// Coalesces timers: when one probe or reconciliation is due, those due soon run with it. After a few rounds, a
    /// node wakes about once per probe period instead of once per stream.
    /// </summary>
    /// <returns>The time up to which due work runs now.</returns>
    public Instant SoonAt(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Greeted && probes.DueMs(session) <= now.MonotonicMs ||
                (session.Active || session.Comparison.AgainSoon) &&
                Timing.IsDue(session.Comparison.LastMs, records.Pace.ReconcileMs, now))
                return now.Plus(records.Pace.ProbeMs / 2);
        return now;
    }

    private long SessionsDueMs(Instant now, bool isPutOff)
    {
        var (all, pace, first) = (sessions.All, records.Pace, long.MaxValue);
        if (_dues.Length < all.Length) _dues = new long[2 * all.Length];
        for (var i = 0; i < all.Length; i++)
        {
            if (!isPutOff || _dues[i] <= now.MonotonicMs) _dues[i] = DueMs(all[i], pace, now);
            first = Math.Min(first, _dues[i]);
        }
        return first;
    }

    private long DueMs(Session session, Pace pace, Instant now)
    {
        var due = probes.SilentDueMs(session);
        if (!session.Greeted) return due;
        due = Math.Min(due, probes.DueMs(session));
        if (session.Active || session.Comparison.AgainSoon)
            due = Math.Min(due, Timing.After(session.Comparison.LastMs, pace.ReconcileMs));
        return Math.Min(due, idle.DueMs(session, now));
    }
}
