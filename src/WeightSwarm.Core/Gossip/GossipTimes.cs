using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// When gossip has something to do by itself. Everything that a tick looks at has its line here, but for broadcast,
/// which does not wait for ticks.
/// </summary>
internal sealed class GossipTimes(
    Sessions sessions, RecordSet records, Probes probes, IdleStreams idle, AntiEntropy antiEntropy,
    BucketComparisons bucketComparisons, Overlay overlay, Dialler dialler, Addresses addresses)
{
    // By stream, in their order: when it has something to do, or sooner where frames have put it off since.
    private long[] _dues = [];
    private long _overlayDueMs;

    /// <summary>
    /// Monotonic time of the next thing to do if no input comes before; now when something is due at every tick.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="isPutOff">Since the last time that this was asked nothing came but frames that put things
    /// off.</param>
    public long NextDueMs(Instant now, bool isPutOff)
    {
        if (!isPutOff || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(overlay.AskDueMs(), dialler.NextDueMs(now));
        var due = Math.Min(bucketComparisons.EndMs, Math.Min(SessionsDueMs(now, isPutOff), _overlayDueMs));
        return addresses.HasPeers ? Math.Min(due, antiEntropy.VisitDueMs) : due;
    }

    /// <summary>
    /// When one probe or comparison is due, those that will be soon go with it: after some rounds a node wakes about
    /// once in each period of probes, and not once for each of its streams.
    /// </summary>
    /// <returns>Until when what is due is done now.</returns>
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
