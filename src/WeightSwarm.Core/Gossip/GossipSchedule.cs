using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Computes when the gossip layer next has periodic work, such as pinging, dialling or reconciling records. Broadcasts
/// are excluded, because they have their own timer.
/// </summary>
internal sealed class GossipSchedule(
    GossipSessionTable sessions, GossipRecordSet records, HeartbeatPinger probes, IdleStreamFinder idle,
    AntiEntropy antiEntropy, CatalogueShardReconciler shardReconciler, GossipNeighbourManager overlay,
    PeerDialler dialler, PeerAddressDirectory addresses)
{
    // The due time of each stream, in session order. May be early if frames have postponed it since.
    private long[] _dues = [];
    private long _overlayDueMs;

    /// <summary>
    /// Returns the monotonic time of the next periodic gossip work, assuming that no input arrives first. Returns the
    /// current time if there is work on every timer tick. Set <paramref name="onlyPostponed"/> to reuse cached
    /// deadlines; that is safe only if none can have moved earlier since the last call.
    /// </summary>
    public long GetNextDueMs(Instant now, bool onlyPostponed)
    {
        if (!onlyPostponed || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(overlay.GetRequestDueMs(), dialler.GetNextDueMs(now));
        var due = Math.Min(shardReconciler.EndMs, Math.Min(GetSessionsDueMs(now, onlyPostponed), _overlayDueMs));
        return addresses.HasPeers ? Math.Min(due, antiEntropy.RandomPeerDueMs) : due;
    }

    /// <summary>
    /// Returns the cutoff for this tick's pings and reconciliations. If any is due, the cutoff is half a ping period
    /// ahead, so that those due soon join it; otherwise it is now. The node then wakes about once per period instead of
    /// once per peer.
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

    private long GetDueMs(GossipSession session, TimingProfile timings, Instant now)
    {
        var due = probes.GetSilenceDeadlineMs(session);
        if (!session.IsEstablished) return due;
        due = Math.Min(due, probes.GetPingDueMs(session));
        if (session.Active || session.ReconcileState.RepeatScheduled)
            due = Math.Min(due, PeriodicSchedule.GetNextDueMs(session.ReconcileState.LastMs, timings.ReconcileMs));
        return Math.Min(due, idle.GetDueMs(session, now));
    }
}
