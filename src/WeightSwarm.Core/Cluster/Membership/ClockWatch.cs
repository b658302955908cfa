using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Decides whether this node can trust its wall clock. Tickets and deadlines are wall-clock times, so a node releases
/// nothing while its clock has recently jumped or differs from its peers'. Peers report their time in every pong, and
/// the majority decides, so one lying peer has no effect.
/// </summary>
internal sealed class ClockWatch
{
    // Each peer's wall clock minus the local monotonic clock.
    private readonly FlatMap<NodeId, long> _peers = new(salt: 0);
    private long? _offsetMs;

    // The lower and upper median of the peers' offsets.
    private (long Low, long High)? _middle;

    /// <summary>Monotonic time of the last wall-clock jump; null if there was none.</summary>
    public long? JumpedMs { get; private set; }

    /// <summary>
    /// Samples the local clocks on every input; returns true if the wall clock jumped since the last sample.
    /// </summary>
    public bool Read(Instant now, Pace pace)
    {
        var offset = now.UnixMs - now.MonotonicMs;
        var jumped = _offsetMs is { } before && Math.Abs(offset - before) > pace.ClockSkewMs / 2;
        if (jumped)
        {
            // The clock was set, or the machine was suspended. Either way, the peers' earlier readings are stale.
            JumpedMs = now.MonotonicMs;
            _peers.RemoveWhere((_, _) => true);
            _middle = null;
        }
        _offsetMs = offset;
        return jumped;
    }

    /// <summary>Records a peer's clock from its pong.</summary>
    public void Heard(NodeId peer, long unixMs, Instant now)
    {
        _peers.At(peer) = unixMs - now.MonotonicMs;
        FindMiddle();
    }

    /// <summary>
    /// Removes a disconnected peer. The last median is kept until another peer is heard, because a wrong clock can
    /// itself cause all streams to close.
    /// </summary>
    public void Forget(NodeId peer)
    {
        if (_peers.Remove(peer) && _peers.Count > 0) FindMiddle();
    }

    /// <summary>
    /// Returns how far most peers' clocks are ahead of the local one, in milliseconds; negative if they are behind.
    /// Returns 0 within the allowed skew, and after a jump until all peers have had time to report.
    /// </summary>
    public long PeersAheadMs(Instant now, Pace pace)
    {
        if (_middle is not var (low, high) || now.MonotonicMs - JumpedMs < 2 * pace.ProbeMs) return 0;
        var own = now.UnixMs - now.MonotonicMs;
        var aheadMs = own < low ? low - own : own > high ? high - own : 0;
        return Math.Abs(aheadMs) > pace.ClockSkewMs ? aheadMs : 0;
    }

    /// <summary>Whether the median of the peers heard since the clock was last set agrees with it; null if no peer has
    /// been heard.</summary>
    public bool? IsConfirmed(Instant now, Pace pace)
    {
        if (_middle is not var (low, high)) return null;
        var own = now.UnixMs - now.MonotonicMs;
        return Math.Min(Math.Abs(low - own), Math.Abs(high - own)) <= pace.ClockSkewMs;
    }

    /// <summary>Returns why the clock is suspect, or null if it is not.</summary>
    public string? WhySuspect(Instant now, Pace pace)
    {
        var own = now.UnixMs - now.MonotonicMs;
        var off = _peers.CountWhere(peer => Math.Abs(peer - own) > pace.ClockSkewMs);
        if (2 * off > _peers.Count) return $"the clocks of {off} of {_peers.Count} peers differ from its own";
        var restMs = 2 * pace.ReleaseWaitMs;
        return JumpedMs is { } at && now.MonotonicMs - at < restMs ? "its clock was changed recently" : null;
    }

    private void FindMiddle()
    {
        var sorted = _peers.SortedValues();
        _middle = (sorted[(sorted.Length - 1) / 2], sorted[sorted.Length / 2]);
    }
}
