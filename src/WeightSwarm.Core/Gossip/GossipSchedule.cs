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
    /// Returns the monotonic time of the next periodic gossip work, assuming that no input arrives first. Set
    /// <paramref name="onlyPostponed"/> if no deadline can have moved earlier since the last call; cached deadlines are
    /// then reused.
    /// </summary>
    public long GetNextDueMs(Instant now, bool onlyPostponed)
    {
        if (!onlyPostponed || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(overlay.GetRequestDueMs(), dialler.GetNextDueMs(now));
        var due = Math.Min(shardReconciler.EndMs, Math.Min(GetSessionsDueMs(now, onlyPostponed), _overlayDueMs));
        return addresses.HasPeers ? Math.Min(due, antiEntropy.RandomPeerDueMs) : due;
    }

    /// <summary>
    /// Returns the time up to which pings and reconciliations are brought forward to this tick: half a ping period
    /// ahead if any is due, and otherwise now. The node thus wakes about once per period instead of once per peer.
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
