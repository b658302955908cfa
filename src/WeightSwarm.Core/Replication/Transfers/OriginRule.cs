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
/// otherwise if they do not fill the line. Each download has its own instance. Not thread-safe.
/// </summary>
/// <remarks>
/// The peers start with a short trial alone. If they are slow, the origin gets a turn, which shows what the line can
/// carry. Another trial follows each turn, because peers that share a full line with the origin always seem slow.
/// </remarks>
public sealed class OriginRule
{
    // At 50 MB/s, the origin could at best double the speed on a gigabit line.
    private const long FastBytesPerMs = 50_000;

    // Peers that reach this share of the speed during the origin's turn fill the line.
    private const long EnoughPercent = 80;

    // For peers that must first be found, or must speed up after they have shared the line.
    private const long TrialMs = 3_000;

    // A speed is measured over this long, except in a trial.
    private const long SampleMs = 15_000;

    // A trial wastes the line if the peers are slow, so it is rare once they have failed two in a row.
    private const long FirstTurnMs = 60_000, LaterTurnMs = 600_000;

    // The line may have been busy, or the origin failing, when the speed was measured.
    private const long LineLifetimeMs = 600_000;

    // The verdict must outlast the pause between two batches of slices, or each would begin slowly.
    private const long ForgetMs = 120_000;

    private (long Ms, long Bytes) _sampleStart;
    private (long BytesPerMs, long ExpiresAtMs) _line;
    private long _warmAtMs, _sampleEndMs, _nextTurnMs;
    private long? _lastMs, _turnEndMs;

    /// <summary>Returns whether to ask the origin now. Call it about once a second while the download runs.</summary>
    /// <param name="members">What the peers have; null if they are outsiders.</param>
    /// <param name="doneBytes">The download's progress, from all sources.</param>
    /// <param name="nowMs">The monotonic time.</param>
    /// <param name="timings">The network's timings, which have the length of the members' first trial.</param>
    public bool ShouldAsk(MemberSupply? members, long doneBytes, long nowMs, TimingProfile timings)
    {
        // A pause says nothing about the peers, so they get a new trial after it.
        if (members is { IsWanted: false } && _turnEndMs is null) _lastMs = null;
        if (members is { IsWanted: false } or { HasVanished: true, IsScarce: false }) return false;
        if (members is { LacksHolder: true }) return true;

        if (_lastMs is null || nowMs - _lastMs > ForgetMs)
        {
            (_line, _nextTurnMs) = (default, FirstTurnMs);
            StartTrial(nowMs, members is null ? TrialMs : timings.HolderHeadStartMs);
        }
        _lastMs = nowMs;
        if (nowMs >= _sampleEndMs) Judge((doneBytes - _sampleStart.Bytes) / (nowMs - _sampleStart.Ms), nowMs);
        if (nowMs <= _warmAtMs) _sampleStart = (nowMs, doneBytes);
        return _turnEndMs is not null;
    }

    private void Judge(long bytesPerMs, long nowMs)
    {
        (_warmAtMs, _sampleEndMs) = (nowMs, nowMs + SampleMs);
        if (_turnEndMs is { } endMs)
        {
            _line = (Math.Max(_line.BytesPerMs, bytesPerMs), nowMs + LineLifetimeMs);
            if (nowMs >= endMs) StartTrial(nowMs, TrialMs);
        }
        else if (bytesPerMs >= FastBytesPerMs
            || (nowMs < _line.ExpiresAtMs && 100 * bytesPerMs > EnoughPercent * _line.BytesPerMs))
            _nextTurnMs = FirstTurnMs;
        else (_turnEndMs, _nextTurnMs, _line) = (nowMs + _nextTurnMs, LaterTurnMs, default);
    }

    // Only the end of a trial counts, because connections start slowly.
    private void StartTrial(long nowMs, long lengthMs) =>
        (_turnEndMs, _warmAtMs, _sampleEndMs) = (null, nowMs + lengthMs * 3 / 4, nowMs + lengthMs);
}
