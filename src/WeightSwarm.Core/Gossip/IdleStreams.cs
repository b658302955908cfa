using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>Finds streams that this node opened for reconciliation and no longer uses.</summary>
internal sealed class IdleStreams(Sessions sessions, RecordSet records, IMembers members)
{
    /// <summary>The streams to close.</summary>
    public IReadOnlyList<Session> Find(Instant now)
    {
        List<Session>? idle = null;
        foreach (var session in sessions.All)
            if (session.Greeted && DueMs(session, now) <= now.MonotonicMs)
                (idle ??= []).Add(session);
        return idle ?? [];
    }

    /// <summary>Returns the monotonic time at which an unused stream is closed. Monitoring counts as use.</summary>
    public long DueMs(Session session, Instant now)
    {
        if (!session.Outbound || session.WeAskedActive) return long.MaxValue;
        var patienceMs = records.Pace.ReconcileFarMs;
        if (session.UsedMs + patienceMs < now.MonotonicMs && members.IsTied(session.Peer))
            session.UsedMs = now.MonotonicMs;
        return session.UsedMs + patienceMs + 1;
    }
}
