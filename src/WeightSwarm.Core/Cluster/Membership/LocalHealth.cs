using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// This node's local health score, from 0 (healthy) to 8, as in Lifeguard (Dadgar, Phillips and Currey, 2017): to a
/// slow node, all others appear silent. The score rises when the node runs late or hears from fewer than half of its
/// subjects, and falls by one for each probe period otherwise. Silence timeouts are multiplied by the score plus one.
/// At <see cref="Sick"/> or above, the node reports no peer as down, and neither takes nor releases slices.
/// </summary>
internal sealed class LocalHealth
{
    /// <summary>Score at which the node considers itself degraded.</summary>
    public const int Sick = 3;

    private const int Worst = 8;

    /// <summary>With fewer subjects than this, their silence says little about this node's own health.</summary>
    private const int FewestWatched = 4;

    private int _score;
    private long _scoredMs = long.MinValue;
    private long? _deafSinceMs;

    /// <summary>The most recent reason for a non-zero score.</summary>
    public string Reason { get; private set; } = "";

    /// <summary>Whether too few subjects are responding. Any incoming frame may change this.</summary>
    public bool IsDeaf => _deafSinceMs is not null;

    /// <summary>Returns the score, 0 to 8.</summary>
    public int At(Instant now, Pace pace) => Math.Min(Worst, Faded(now, pace) + Deafness(now, pace));

    /// <summary>Records that the driver loop ran late.</summary>
    public void Lagged(long byMs, Instant now, Pace pace)
    {
        if (byMs < pace.LagMs) return;
        Reason = $"its event loop ran {byMs} ms late";
        Raise((int)Math.Min(Worst, 1 + byMs / (5 * pace.LagMs)), now, pace);
    }

    /// <summary>Records how many subjects are responding. Call whenever that may have changed.</summary>
    public void Heard(int reached, int watched, Instant now, Pace pace)
    {
        var deaf = watched >= FewestWatched && 2 * reached < watched;
        if (deaf == _deafSinceMs is not null) return;
        if (deaf)
        {
            _deafSinceMs = now.MonotonicMs;
            Reason = $"it hears from only {reached} of the {watched} nodes that it monitors";
            return;
        }
        var deafness = Deafness(now, pace);
        _deafSinceMs = null;
        Raise(deafness, now, pace);
    }

    /// <summary>Returns the monotonic time at which the score next changes without further input.</summary>
    public long NextDueMs(Instant now, Pace pace)
    {
        var due = long.MaxValue;
        if (Faded(now, pace) > 0) due = Next(_scoredMs, now, pace);
        if (_deafSinceMs is { } since && Deafness(now, pace) < Worst) due = Math.Min(due, Next(since, now, pace));
        return due;
    }

    private static long Next(long fromMs, Instant now, Pace pace) =>
        fromMs + ((now.MonotonicMs - fromMs) / pace.ProbeMs + 1) * pace.ProbeMs;

    private int Faded(Instant now, Pace pace) =>
        _score == 0 ? 0 : (int)Math.Max(0, _score - (now.MonotonicMs - _scoredMs) / pace.ProbeMs);

    private int Deafness(Instant now, Pace pace) => _deafSinceMs is { } since
        ? (int)Math.Min(Worst, 1 + (now.MonotonicMs - since) / pace.ProbeMs) : 0;

    private void Raise(int by, Instant now, Pace pace) =>
        (_score, _scoredMs) = (Math.Min(Worst, Faded(now, pace) + by), now.MonotonicMs);
}
