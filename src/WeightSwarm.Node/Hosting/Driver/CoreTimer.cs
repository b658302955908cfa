using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Gives the core one input at the moment that it names. The timer runs only while something is due: a quiet node
/// sleeps. <see cref="Set"/> is called on the core's thread alone.
/// </summary>
internal sealed class CoreTimer : IAsyncDisposable
{
    private readonly Clock _clock;
    private readonly SwarmInbox _inbox;
    private readonly CoreInput _due;
    private readonly ITimer _timer;
    private long _setMs = long.MaxValue;
    private int _isQueued;

    /// <param name="clock">Tells the time.</param>
    /// <param name="inbox">Gets the input.</param>
    /// <param name="due">What is to be handled when the time has come.</param>
    public CoreTimer(Clock clock, SwarmInbox inbox, CoreInput due)
    {
        (_clock, _inbox, _due) = (clock, inbox, due);
        _timer = clock.Time.CreateTimer(_ => Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>When the input is to come next, in monotonic milliseconds; <see cref="long.MaxValue"/> for
    /// never.</summary>
    public void Set(long dueMs)
    {
        var nowMs = _clock.Now.MonotonicMs;
        // What was set for a moment that is over has rung, perhaps a little early.
        if (dueMs == _setMs && (_setMs == long.MaxValue || nowMs < _setMs)) return;
        _setMs = dueMs;
        _timer.Change(
            dueMs == long.MaxValue ? Timeout.InfiniteTimeSpan : Until(dueMs, nowMs), Timeout.InfiniteTimeSpan);
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    // A timer takes no more than 49 days; one that rings too soon does no harm.
    private static TimeSpan Until(long dueMs, long nowMs) =>
        TimeSpan.FromMilliseconds(Math.Clamp(dueMs, nowMs + 1, nowMs + int.MaxValue) - nowMs);

    /// <summary>While the core is behind with its work, one that waits in the queue is enough.</summary>
    private void Ring()
    {
        if (Interlocked.Exchange(ref _isQueued, 1) == 0) _inbox.Post(_due, () => Volatile.Write(ref _isQueued, 0));
    }
}
