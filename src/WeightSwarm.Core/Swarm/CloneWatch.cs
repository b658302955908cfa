using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Whether another node runs with this node's key: a machine was cloned, or a state folder copied. Each of the two
/// takes the other's words for its own, and what one says of its disk is not so on the other's. They take each other's
/// streams away, too: neither is fit to judge who is silent.
/// </summary>
internal sealed class CloneWatch(NodeId self, RecordSet records, CoreTime time)
{
    // Unknown records of this key dated up to this Unix time may be from an earlier run or an earlier clock.
    private long _ownUntilMs = time.Now.UnixMs;
    private long? _seenMs;

    /// <summary>Two records of this node have one number: whichever of them won, one is not its own.</summary>
    public bool MayBeCloned => _seenMs is null && records.Equivocators.Contains(self);

    /// <summary>How long (ms) this node waits before it denies once more that it is silent. Two that take each other's
    /// streams away are found silent again and again, and would deny it each time.</summary>
    public long RefuteGapMs => IsCloned(time.Now) ? Pace.ReconcileFarMs : Pace.HoldingGapMs;

    private Pace Pace => records.Pace;

    /// <summary>It is taken for cloned for the lease of a record after the last sign of it.</summary>
    public bool IsCloned(Instant now) => _seenMs is { } at && now.MonotonicMs - at < Pace.LeaseTtlMs;

    /// <summary>Why this node takes on nothing, in words; null while it has no clone.</summary>
    public string? WhyCloned(Instant now) => IsCloned(now)
        ? "another node runs with this node's key: stop one of the two, and give it a state folder of its own; until " +
          "then neither takes on anything"
        : null;

    /// <summary>Looks for two records of this node with one number.</summary>
    public void Update(Instant now)
    {
        if (MayBeCloned) _seenMs = now.MonotonicMs;
    }

    /// <summary>
    /// A record of this node came that this run did not make. One of an earlier run, as after a backup was put back, is
    /// older than the start of this one; any other is a clone's.
    /// </summary>
    public void Came(Record own, Instant now)
    {
        if (own.IssuedMs > _ownUntilMs) _seenMs = now.MonotonicMs;
    }

    /// <summary>This node may have signed records dated up to a Unix time, which may come back from peers.</summary>
    public void AllowUntil(long unixMs) => _ownUntilMs = Math.Max(_ownUntilMs, unixMs);

    /// <summary>Peers confirm the clock, so none of them holds a record dated much later than now.</summary>
    public void OnClockConfirmed(Instant now) => _ownUntilMs = Math.Min(_ownUntilMs, now.UnixMs + 2 * Pace.ClockSkewMs);
}
