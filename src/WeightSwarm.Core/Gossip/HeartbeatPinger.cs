using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Sends heartbeat pings on every stream, so that both ends can confirm liveness and compare clocks. Finds the streams
/// that have timed out.
/// </summary>
internal sealed class HeartbeatPinger(
    GossipSessionTable sessions, GossipRecordSet records, PeerSilenceTimeout timeout, ClockMonitor clocks,
    CoreOutbox outbox, SplitMix64 random)
{
    private const long HelloTimeoutMs = 10_000;

    /// <summary>Sends the pings due by <paramref name="soon"/>, and returns the streams that have timed out.</summary>
    public IReadOnlyList<GossipSession> Update(Instant now, Instant soon)
    {
        List<GossipSession>? silent = null;
        foreach (var session in sessions.All)
        {
            if (now.MonotonicMs - session.LastHeardMs > GetTimeoutMs(session)) (silent ??= []).Add(session);
            if (session.IsEstablished && GetPingDueMs(session) <= soon.MonotonicMs) Ping(session, now);
        }
        return silent ?? [];
    }

    /// <summary>
    /// Asks all peers for their time after the wall clock has jumped. The cause may be a paused virtual machine, so the
    /// pings that precede a peer's answer may be as old as the jump is long.
    /// </summary>
    public void PingAll(Instant now)
    {
        foreach (var session in sessions.All.Where(session => session.IsEstablished))
        {
            session.Pings.MayBeStale = true;
            Ping(session, now);
        }
    }

    /// <summary>
    /// Returns the monotonic time of a stream's next ping. One ping and pong confirm liveness to both ends, so
    /// receiving a ping resets the timer, and each stream carries one exchange per period.
    /// </summary>
    public long GetPingDueMs(GossipSession session) => session.Pings.LastMs == long.MinValue
        ? long.MinValue
        : Math.Max(session.Pings.LastMs, session.Pings.LastFromPeerMs) + records.Timings.ProbeMs;

    /// <summary>Returns the monotonic time at which a silent stream times out; sooner before the handshake.</summary>
    public long GetSilenceDeadlineMs(GossipSession session) => session.LastHeardMs + GetTimeoutMs(session) + 1;

    public void OnPing(GossipSession session, V1.Ping ping, Instant now)
    {
        session.Pings.LastFromPeerMs = now.MonotonicMs;
        if (!session.Pings.MayBeStale) RecordPeerClock(session, ping.UnixMs, now);
        outbox.Send(session.Id, new V1.Frame
        {
            Pong = new V1.Pong { Nonce = ping.Nonce, UnixMs = (ulong)now.UnixMs },
        });
    }

    public void OnPong(GossipSession session, V1.Pong pong, Instant now)
    {
        if (pong.Nonce != session.Pings.Nonce) return;
        session.Pings.MayBeStale = false;
        session.RttMs = now.MonotonicMs - session.Pings.LastMs;
        RecordPeerClock(session, pong.UnixMs, now);
    }

    private void Ping(GossipSession session, Instant now)
    {
        session.Pings.LastMs = now.MonotonicMs;
        session.Pings.Nonce = random.Next();
        outbox.Send(session.Id, new V1.Frame
        {
            Ping = new V1.Ping { Nonce = session.Pings.Nonce, UnixMs = (ulong)now.UnixMs },
        });
    }

    private void RecordPeerClock(GossipSession session, ulong unixMs, Instant now)
    {
        if (unixMs > 0) clocks.OnPeerClock(session.Peer, (long)Math.Min(unixMs, 1UL << 53), now);
    }

    private long GetTimeoutMs(GossipSession session)
    {
        var silenceMs = Math.Max(timeout.GetSilenceMs(records.Timings), timeout.ToleratedDelayMs);
        return session.IsEstablished ? silenceMs : Math.Min(silenceMs, HelloTimeoutMs);
    }
}

/// <summary>The state that <see cref="HeartbeatPinger"/> keeps for one stream. Times are monotonic.</summary>
internal sealed class StreamPingState
{
    public long LastMs { get; set; } = long.MinValue;
    public long LastFromPeerMs { get; set; } = long.MinValue;
    /// <summary>The nonce of this node's last ping, which the pong must repeat.</summary>
    public ulong Nonce { get; set; }
    /// <summary>Whether the peer has not answered a ping since this node's wall clock jumped.</summary>
    public bool MayBeStale { get; set; }
}
