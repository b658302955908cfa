using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>The availability, on other members, of the slices that a download still needs.</summary>
/// <param name="IsWanted">Whether any slice of a catalogued model is wanted.</param>
/// <param name="LacksHolder">Whether no other node can supply one of them now.</param>
/// <param name="IsScarce">Whether one of them has fewer than two independent replicas elsewhere.</param>
/// <param name="HasVanished">Whether the model is known to have changed or vanished at its origin.</param>
public sealed record MemberSupply(bool IsWanted, bool LacksHolder, bool IsScarce, bool HasVanished);

/// <summary>
/// Decides when a download asks the model's origin besides its peers: at once if they lack some of the data, and
/// otherwise once they have been slow for a whole head start. A model that peers send quickly is thus downloaded from a
/// hub only once. Each download has its own instance. Not thread-safe.
/// </summary>
public sealed class OriginRule
{
    // At 50 MB/s, the origin could at best double the speed on a gigabit line.
    private const long FastBytesPerMs = 50_000;

    // The verdict must outlast the pause between two batches of slices, or each would begin slowly.
    private const long ForgetMs = 120_000;

    // Nothing says what outsiders have, so this much silence is taken to mean that they lack the data.
    private const long SilenceMs = 3_000;

    private (long Ms, long Bytes) _start, _lastGain;
    private long? _lastMs;
    private bool _areSlow;

    /// <summary>Returns whether to ask the origin now. Call it regularly while the download runs.</summary>
    /// <param name="members">What the peers have; null if they are outsiders.</param>
    /// <param name="doneBytes">The download's progress, from all sources.</param>
    /// <param name="nowMs">The monotonic time.</param>
    /// <param name="timings">The network's timings, which have the length of the head start.</param>
    public bool ShouldAsk(MemberSupply? members, long doneBytes, long nowMs, TimingProfile timings)
    {
        if (members is { IsWanted: false } or { HasVanished: true, IsScarce: false }) return false;
        if (members is { LacksHolder: true }) return true;

        var pauseMs = nowMs - _lastMs ?? long.MaxValue;
        _lastMs = nowMs;
        if (pauseMs > ForgetMs) (_start, _lastGain, _areSlow) = ((nowMs, doneBytes), (nowMs, doneBytes), false);
        if (doneBytes != _lastGain.Bytes) _lastGain = (nowMs, doneBytes);
        _areSlow |= members is null && nowMs - _lastGain.Ms >= SilenceMs;
        if (nowMs - _start.Ms < timings.HolderHeadStartMs) return _areSlow;
        _areSlow |= doneBytes - _start.Bytes < FastBytesPerMs * (nowMs - _start.Ms);
        _start = (nowMs, doneBytes);
        return _areSlow;
    }
}
