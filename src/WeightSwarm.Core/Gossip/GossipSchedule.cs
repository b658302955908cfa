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
internal sealed class GossipSchedule(
    GossipSessionTable sessions, GossipRecordSet records, HeartbeatPinger probes, IdleStreamFinder idle,
    AntiEntropy antiEntropy,
    CatalogueShardReconciler bucketComparisons, GossipNeighbourManager overlay, PeerDialler dialler,
    PeerAddressDirectory addresses)
{
    // The due time of each stream, in session order. May be early if frames have postponed it since.
    private long[] _dues = [];
    private long _overlayDueMs;

    /// <summary>
    /// Returns the monotonic time at which work is next due if no input arrives, or now if every tick has work. Set
    /// <paramref name="onlyPostponed"/> if no input since the last call could have brought a deadline forward.
    /// </summary>
    public long GetNextDueMs(Instant now, bool onlyPostponed)
    {
        if (!onlyPostponed || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(overlay.GetRequestDueMs(), dialler.GetNextDueMs(now));
        var due = Math.Min(bucketComparisons.EndMs, Math.Min(GetSessionsDueMs(now, onlyPostponed), _overlayDueMs));
        return addresses.HasPeers ? Math.Min(due, antiEntropy.RandomPeerDueMs) : due;
    }

    /// <summary>
    /// Returns a cut-off time: pings and reconciliations due before it run early, together with one that is due now. A
    /// node then wakes about once per ping period instead of once per stream.
    /// </summary>
    public Instant GetHorizon(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.IsEstablished && probes.GetPingDueMs(session) <= now.MonotonicMs ||
                (session.Active || session.ReconcileState.RepeatScheduled) &&
                PeriodicSchedule.IsDue(session.ReconcileState.LastMs, records.Timings.ReconcileMs, now))
                return now.Plus(records.Timings.ProbeMs / 2);
        return now;
    }

    private long GetSessionsDueMs(Instant now, bool onlyPostponed)
    {
        var (all, timings, first) = (sessions.All, records.Timings, long.MaxValue);
        if (_dues.Length < all.Length) _dues = new long[2 * all.Length];
        for (var i = 0; i < all.Length; i++)
        {
            if (!onlyPostponed || _dues[i] <= now.MonotonicMs) _dues[i] = GetDueMs(all[i], timings, now);
            first = Math.Min(first, _dues[i]);
        }
        return first;
    }

    private long GetDueMs(Session session, TimingProfile timings, Instant now)
    {
        var due = probes.GetSilenceDeadlineMs(session);
        if (!session.IsEstablished) return due;
        due = Math.Min(due, probes.GetPingDueMs(session));
        if (session.Active || session.ReconcileState.RepeatScheduled)
            due = Math.Min(due, PeriodicSchedule.GetNextDueMs(session.ReconcileState.LastMs, timings.ReconcileMs));
        return Math.Min(due, idle.GetDueMs(session, now));
    }
}
