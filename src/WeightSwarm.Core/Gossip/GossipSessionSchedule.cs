using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>Computes when each stream is next due to be pinged, reconciled or closed. Times are monotonic.</summary>
internal sealed class GossipSessionSchedule(
    GossipSessionTable sessions, GossipRecordSet records, HeartbeatPinger pinger, IMembershipQueries members)
{
    // A relayed stream occupies one of the relay's few slots.
    private const long MaxRelayedIdleMs = 120_000;

    // The due time of each stream, in session order. May be early if frames have postponed it since.
    private long[] _dues = [];

    /// <summary>
    /// Returns the time up to which pings and reconciliations are brought forward to this tick: half a ping period
    /// ahead if any is due, and otherwise now. The node thus wakes about once per period instead of once per peer.
    /// </summary>
    public Instant GetHorizon(Instant now)
    {
        foreach (var session in sessions.All)
            if ((session.IsEstablished && pinger.GetPingDueMs(session) <= now.MonotonicMs) ||
                ((session.Active || session.ReconcileState.RepeatScheduled) &&
                PeriodicSchedule.IsDue(session.ReconcileState.LastMs, records.Timings.ReconcileMs, now)))
                return now.Plus(records.Timings.ProbeMs / 2);
        return now;
    }

    /// <summary>Whether this node opened a stream for reconciliation and no longer uses it.</summary>
    public bool IsIdle(GossipSession session, Instant now) =>
        session.IsEstablished && GetIdleDueMs(session, now) <= now.MonotonicMs;

    /// <inheritdoc cref="GossipCoordinator.GetNextDueMs"/>
    public long GetNextDueMs(Instant now, bool onlyPostponed)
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
        var due = pinger.GetSilenceDeadlineMs(session);
        if (!session.IsEstablished) return due;
        due = Math.Min(due, pinger.GetPingDueMs(session));
        if (session.Active || session.ReconcileState.RepeatScheduled)
            due = Math.Min(due, PeriodicSchedule.GetNextDueMs(session.ReconcileState.LastMs, timings.ReconcileMs));
        return Math.Min(due, GetIdleDueMs(session, now));
    }

    /// <summary>
    /// Returns the monotonic time at which to close a gossip stream for being idle. A direct stream is not idle while
    /// one of its two nodes monitors the other's liveness.
    /// </summary>
    private long GetIdleDueMs(GossipSession session, Instant now)
    {
        if (!session.Outbound || session.WeWantLink) return long.MaxValue;
        var timeoutMs = records.Timings.ReconcileFarMs;
        if (session.IsRelayed) return session.UsedMs + Math.Min(timeoutMs, MaxRelayedIdleMs) + 1;
        if (session.UsedMs + timeoutMs < now.MonotonicMs && members.HasMonitoringLink(session.Peer))
            session.UsedMs = now.MonotonicMs;
        return session.UsedMs + timeoutMs + 1;
    }
}
