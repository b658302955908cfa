using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Detects another node running with this node's key, as after cloning a machine or copying a state folder. Each of the
/// two mistakes the other's records for its own, although their disks differ. Peers keep only one stream per key, so
/// the two also disconnect each other, and neither can reliably tell which peers are down.
/// </summary>
internal sealed class ClonedNodeDetector(NodeId self, GossipRecordSet records, StateMachineClock clock)
{
    private const int SilentGaps = 4;

    // Unknown records of this key dated up to this Unix time may be from an earlier run or an earlier clock.
    private long _ownUntilMs = clock.Now.UnixMs;
    private long? _seenMs;
    private bool _wasCloned;

    /// <summary>The monotonic time at which <see cref="Update"/> is next due.</summary>
    public long NextDueMs => MayBeCloned ? clock.Now.MonotonicMs : _wasCloned ? UntilMs : long.MaxValue;

    /// <summary>
    /// Minimum interval between this node's messages that refute a report that it is down. Two nodes that share a key
    /// keep breaking each other's connections and being reported down, so without a limit they would refute endlessly.
    /// </summary>
    public long RefuteGapMs => IsCloned(clock.Now) ? Timings.ReconcileFarMs : Timings.HoldingGapMs;

    private TimingProfile Timings => records.Timings;

    // Two different records signed with this node's key share a sequence number.
    private bool MayBeCloned => _seenMs is null && records.Equivocators.Contains(self);

    private long UntilMs =>
        _seenMs + Math.Min(SilentGaps * Timings.ReconcileFarMs, Timings.LeaseTtlMs) ?? long.MinValue;

    /// <summary>Whether another node has used this node's key recently: within an hour, with real timings.</summary>
    public bool IsCloned(Instant now) => now.MonotonicMs < UntilMs;

    /// <summary>
    /// Returns when to publish an unchanged node record again, so that each of two nodes can tell when the other has
    /// stopped. They take turns, because a record that is replaced at once may never be seen. Times are monotonic.
    /// </summary>
    public long GetHeartbeatDueMs(long publishedMs)
    {
        if (!IsCloned(clock.Now)) return long.MaxValue;
        var latestMs = publishedMs + 2 * RefuteGapMs;
        return _seenMs > publishedMs ? Math.Min(latestMs, _seenMs.Value + RefuteGapMs) : latestMs;
    }

    /// <summary>Returns a message explaining that another node is using this node's key, or null if none is.</summary>
    public string? DescribeClone(Instant now) => IsCloned(now)
        ? "another node is using this node's key: stop one of the two and give it its own state folder; until then, " +
            "neither accepts new parts"
        : null;

    /// <summary>Returns true once when the other node has stopped.</summary>
    public bool Update(Instant now)
    {
        if (MayBeCloned) _seenMs = now.MonotonicMs;
        var hasStopped = _wasCloned && !IsCloned(now);
        _wasCloned = IsCloned(now);
        return hasStopped;
    }

    /// <summary>
    /// Handles a record that has this node's key but that this process did not create. A record issued before startup
    /// is from an earlier run, as after restoring a backup. A later one reveals a clone.
    /// </summary>
    public void OnUnknownOwnRecord(Record own, Instant now)
    {
        if (own.IssuedMs > _ownUntilMs) _seenMs = now.MonotonicMs;
    }

    /// <summary>
    /// Treats records with this node's key that are dated up to the given time as its own, not a clone's.
    /// </summary>
    public void AllowUntil(long unixMs) => _ownUntilMs = Math.Max(_ownUntilMs, unixMs);

    /// <summary>
    /// Limits <see cref="AllowUntil"/> to about the current time, once peers confirm the clock. They would have
    /// rejected this node's future-dated records, so any later record with its key must come from a clone.
    /// </summary>
    public void OnClockConfirmed(Instant now) =>
        _ownUntilMs = Math.Min(_ownUntilMs, now.UnixMs + 2 * Timings.ClockSkewMs);
}
