using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Whether this node may trust its wall clock. Tickets and deadlines are times of day; a node whose clock was set, or
/// is far from its peers', releases nothing until that is over. Peers say their time with every pong; a majority
/// decides, so that a single liar cannot.
/// </summary>
internal sealed class ClockWatch
{
    // Of each peer its wall clock less this machine's monotonic one.
    private readonly FlatMap<NodeId, long> _peers = new(salt: 0);
    private long? _offsetMs;

    // Half of the peers are not below the first, and half not above the second.
    private (long Low, long High)? _middle;

    /// <summary>When (monotonic) the wall clock last jumped; null for never.</summary>
    public long? JumpedMs { get; private set; }

    /// <summary>One reading of the own clocks, at every input; true when the wall clock was set since the last.
    /// </summary>
    public bool Read(Instant now, Pace pace)
    {
        var offset = now.UnixMs - now.MonotonicMs;
        var jumped = _offsetMs is { } before && Math.Abs(offset - before) > pace.ClockSkewMs / 2;
        if (jumped)
        {
            // Set, or gone on while the machine slept, and the other clock with it: what peers said then is old.
            JumpedMs = now.MonotonicMs;
            _peers.RemoveWhere((_, _) => true);
            _middle = null;
        }
        _offsetMs = offset;
        return jumped;
    }

    /// <summary>A peer's clock, as its pong said it.</summary>
    public void Heard(NodeId peer, long unixMs, Instant now)
    {
        _peers.At(peer) = unixMs - now.MonotonicMs;
        FindMiddle();
    }

    /// <summary>The stream to a peer ended. What the last ones said stands until somebody else is heard: a wrong clock
    /// costs the streams.</summary>
    public void Forget(NodeId peer)
    {
        if (_peers.Remove(peer) && _peers.Count > 0) FindMiddle();
    }

    /// <summary>How far (ms) the clocks of most peers are ahead of the own one, below 0 behind it; 0 while they differ
    /// by no more than clocks may, and until all peers can have been heard after the own one was set.</summary>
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

    /// <summary>Why the clock is suspect, in words; null while it is not.</summary>
    public string? WhySuspect(Instant now, Pace pace)
    {
        var own = now.UnixMs - now.MonotonicMs;
        var off = _peers.CountWhere(peer => Math.Abs(peer - own) > pace.ClockSkewMs);
        if (2 * off > _peers.Count) return $"the clocks of {off} of {_peers.Count} peers differ from its own";
        var restMs = 2 * pace.ReleaseWaitMs;
        return JumpedMs is { } at && now.MonotonicMs - at < restMs ? "its clock was set just now" : null;
    }

    private void FindMiddle()
    {
        var sorted = _peers.SortedValues();
        _middle = (sorted[(sorted.Length - 1) / 2], sorted[sorted.Length / 2]);
    }
}
