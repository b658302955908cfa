using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>Finds streams that this node opened for reconciliation and no longer uses.</summary>
internal sealed class IdleStreamFinder(GossipSessionTable sessions, GossipRecordSet records, IMembershipQueries members)
{
    // A relayed stream occupies one of the relay's few slots.
    private const long MaxRelayedIdleMs = 120_000;

    public IReadOnlyList<GossipSession> Find(Instant now)
    {
        List<GossipSession>? idle = null;
        foreach (var session in sessions.All)
            if (session.IsEstablished && GetDueMs(session, now) <= now.MonotonicMs)
                (idle ??= []).Add(session);
        return idle ?? [];
    }

    /// <summary>
    /// Returns the monotonic time at which to close a gossip stream for being idle. A direct stream is not idle while
    /// one of its two nodes monitors the other's liveness.
    /// </summary>
    public long GetDueMs(GossipSession session, Instant now)
    {
        if (!session.Outbound || session.WeWantLink) return long.MaxValue;
        var timeoutMs = records.Timings.ReconcileFarMs;
        if (session.IsRelayed) return session.UsedMs + Math.Min(timeoutMs, MaxRelayedIdleMs) + 1;
        if (session.UsedMs + timeoutMs < now.MonotonicMs && members.HasMonitoringLink(session.Peer))
            session.UsedMs = now.MonotonicMs;
        return session.UsedMs + timeoutMs + 1;
    }
}
