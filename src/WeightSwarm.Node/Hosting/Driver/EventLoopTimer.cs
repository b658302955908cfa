using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Wakes <see cref="SwarmCore"/> at a requested time, by posting the input given to the constructor, such as a tick.
/// The timer runs only while something is due, so an idle node sleeps. Call <see cref="Set"/> only on the event loop's
/// thread.
/// </summary>
internal sealed class EventLoopTimer : IAsyncDisposable
{
    private readonly Clock _clock;
    private readonly ITimer _timer;
    private long _setMs = long.MaxValue;
    private int _isQueued;

    public EventLoopTimer(Clock clock, SwarmHandle swarm, CoreInput due)
    {
        _clock = clock;
        _timer = clock.Time.CreateTimer(
            _ => OnFired(swarm, due), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the monotonic time at which the timer fires, or <see cref="long.MaxValue"/> for never.</summary>
    public void Set(long dueMs)
    {
        var nowMs = _clock.Now.MonotonicMs;
        // A timer set for a past time has already fired, possibly slightly early, so it must be set again.
        if (dueMs == _setMs && (_setMs == long.MaxValue || nowMs < _setMs)) return;
        _setMs = dueMs;
        _timer.Change(
            dueMs == long.MaxValue ? Timeout.InfiniteTimeSpan : GetDelay(dueMs, nowMs), Timeout.InfiniteTimeSpan);
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    // A timer's maximum delay is 49 days. Firing early is harmless.
    private static TimeSpan GetDelay(long dueMs, long nowMs) =>
        TimeSpan.FromMilliseconds(Math.Clamp(dueMs, nowMs + 1, nowMs + int.MaxValue) - nowMs);

    private void OnFired(SwarmHandle swarm, CoreInput due)
    {
        if (Interlocked.Exchange(ref _isQueued, 1) == 0) swarm.Post(due, () => Volatile.Write(ref _isQueued, 0));
    }
}
