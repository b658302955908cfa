using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Decides whether this node can trust its wall clock. Replica deletions are ordered and timed by wall clock, so a node
/// deletes nothing if its clock has recently jumped or differs from its peers'. Peers report their time in every ping
/// and pong, and the majority decides, so one lying peer has no effect.
/// </summary>
internal sealed class ClockMonitor
{
    // Each peer's wall clock minus the local monotonic clock.
    private readonly FlatHashMap<NodeId, long> _peers = new(salt: 0);
    private long? _offsetMs;

    // The lower and upper median of the peers' offsets.
    private (long Low, long High)? _median;

    /// <summary>Monotonic time of the last wall-clock jump; null if there was none.</summary>
    public long? JumpedMs { get; private set; }

    /// <summary>Samples the local clocks on every input; returns true if the wall clock has just jumped.</summary>
    public bool Sample(Instant now, TimingProfile timings)
    {
        var offset = now.UnixMs - now.MonotonicMs;
        var jumped = _offsetMs is { } before && Math.Abs(offset - before) > timings.ClockSkewMs / 2;
        if (jumped)
        {
            // The clock was set, or the machine was suspended. Either way, the peers' earlier readings are stale.
            JumpedMs = now.MonotonicMs;
            _peers.RemoveWhere((_, _) => true);
            _median = null;
        }
        _offsetMs = offset;
        return jumped;
    }

    public void OnPeerClock(NodeId peer, long unixMs, Instant now)
    {
        _peers.GetOrAddRef(peer) = unixMs - now.MonotonicMs;
        UpdateMedian();
    }

    /// <summary>
    /// Discards a disconnected peer's clock offset. The last median offset is kept until another peer is heard, because
    /// a wrong clock can itself cause all streams to close.
    /// </summary>
    public void Forget(NodeId peer)
    {
        if (_peers.Remove(peer) && _peers.Count > 0) UpdateMedian();
    }

    /// <summary>
    /// Returns how far most peers' clocks are ahead of the local one, in milliseconds; negative if they are behind.
    /// Returns 0 if the difference is within the allowed skew. Also returns 0 after the local clock jumps, until all
    /// peers have had time to report their clocks again.
    /// </summary>
    public long GetPeersAheadMs(Instant now, TimingProfile timings)
    {
        if (_median is not var (low, high) || now.MonotonicMs - JumpedMs < 2 * timings.ProbeMs) return 0;
        var own = now.UnixMs - now.MonotonicMs;
        var aheadMs = own < low ? low - own : own > high ? high - own : 0;
        return Math.Abs(aheadMs) > timings.ClockSkewMs ? aheadMs : 0;
    }

    /// <summary>
    /// Whether the local wall clock agrees with the median of the peers' clocks reported since it was last set; null if
    /// no peer has reported.
    /// </summary>
    public bool? IsConfirmed(Instant now, TimingProfile timings)
    {
        if (_median is not var (low, high)) return null;
        var own = now.UnixMs - now.MonotonicMs;
        return Math.Min(Math.Abs(low - own), Math.Abs(high - own)) <= timings.ClockSkewMs;
    }

    /// <summary>Returns why the clock is suspect, or null if it is not.</summary>
    public string? GetSuspectReason(Instant now, TimingProfile timings)
    {
        var own = now.UnixMs - now.MonotonicMs;
        var off = _peers.CountWhere(peer => Math.Abs(peer - own) > timings.ClockSkewMs);
        if (2 * off > _peers.Count) return $"the clocks of {off} of {_peers.Count} other nodes differ from this node's";
        var cooldownMs = 2 * timings.ReleaseWaitMs;
        return JumpedMs is { } at && now.MonotonicMs - at < cooldownMs
            ? "this node's clock was changed recently" : null;
    }

    private void UpdateMedian()
    {
        var sorted = _peers.GetSortedValues();
        _median = (sorted[(sorted.Length - 1) / 2], sorted[sorted.Length / 2]);
    }
}
