using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// This node's local health score, from 0 (healthy) to 8, as in Lifeguard (Dadgar, Phillips and Currey, 2017): to a
/// slow node, all others appear silent. The score rises when the node runs late or hears from fewer than half of the
/// nodes it monitors, and otherwise falls by one per probe period. Silence timeouts are multiplied by the score plus
/// one. At <see cref="DegradedScore"/> or above, the node reports no peer as down, and neither fetches nor deletes
/// model slices.
/// </summary>
internal sealed class LocalNodeHealthScore
{
    /// <summary>The score at which this node becomes degraded. Higher scores are worse.</summary>
    public const int DegradedScore = 3;

    private const int MaxScore = 8;

    /// <summary>This node blames itself for its peers' silence only if it monitors at least this many.</summary>
    private const int MinSubjects = 4;

    private int _score;
    private long _scoredMs = long.MinValue;
    private long? _isolatedSinceMs;

    /// <summary>Why this node last rated itself less than fully healthy, such as a late event loop.</summary>
    public string Reason { get; private set; } = "";

    /// <summary>
    /// Whether fewer than half of the nodes that this node monitors respond. Any received frame may change that.
    /// </summary>
    public bool IsIsolated => _isolatedSinceMs is not null;

    public int GetScore(Instant now, TimingProfile timings) =>
        Math.Min(MaxScore, GetDecayedScore(now, timings) + GetIsolationScore(now, timings));

    public void OnLag(long byMs, Instant now, TimingProfile timings)
    {
        if (byMs < timings.LagMs) return;
        Reason = $"its event loop ran {byMs} ms late";
        Raise((int)Math.Min(MaxScore, 1 + byMs / (5 * timings.LagMs)), now, timings);
    }

    /// <summary>Records how many monitored nodes are responding. Call whenever that may have changed.</summary>
    public void UpdateResponding(int reached, int watched, Instant now, TimingProfile timings)
    {
        var isolated = watched >= MinSubjects && 2 * reached < watched;
        if (isolated == _isolatedSinceMs is not null) return;
        if (isolated)
        {
            _isolatedSinceMs = now.MonotonicMs;
            Reason = $"only {reached} of the {watched} nodes that it monitors are responding";
            return;
        }
        var isolation = GetIsolationScore(now, timings);
        _isolatedSinceMs = null;
        Raise(isolation, now, timings);
    }

    /// <summary>Returns the monotonic time at which the score next changes without further input.</summary>
    public long GetNextDueMs(Instant now, TimingProfile timings)
    {
        var due = long.MaxValue;
        if (GetDecayedScore(now, timings) > 0) due = GetNextPeriodMs(_scoredMs, now, timings);
        if (_isolatedSinceMs is { } since && GetIsolationScore(now, timings) < MaxScore)
            due = Math.Min(due, GetNextPeriodMs(since, now, timings));
        return due;
    }

    private static long GetNextPeriodMs(long fromMs, Instant now, TimingProfile timings) =>
        fromMs + ((now.MonotonicMs - fromMs) / timings.ProbeMs + 1) * timings.ProbeMs;

    private int GetDecayedScore(Instant now, TimingProfile timings) =>
        _score == 0 ? 0 : (int)Math.Max(0, _score - (now.MonotonicMs - _scoredMs) / timings.ProbeMs);

    private int GetIsolationScore(Instant now, TimingProfile timings) => _isolatedSinceMs is { } since
        ? (int)Math.Min(MaxScore, 1 + (now.MonotonicMs - since) / timings.ProbeMs) : 0;

    private void Raise(int by, Instant now, TimingProfile timings) =>
        (_score, _scoredMs) = (Math.Min(MaxScore, GetDecayedScore(now, timings) + by), now.MonotonicMs);
}
