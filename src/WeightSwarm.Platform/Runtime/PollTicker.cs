namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Wakes polling loops together, on whole seconds. On an idle node, waking the timer thread and the thread pool for
/// each loop separately costs more than the polls themselves. Thread-safe.
/// </summary>
internal sealed class PollTicker(TimeProvider time)
{
    // Timers can fire a few milliseconds early, and the loop must then not wait for the same second again.
    private static readonly TimeSpan _earlyTolerance = TimeSpan.FromMilliseconds(50);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<long, Task> _ticks = [];

    /// <summary>
    /// Waits for <paramref name="interval"/>, with the end rounded down to a whole second. Sub-second waits are exact.
    /// </summary>
    public Task WaitAsync(TimeSpan interval, CancellationToken cancellation)
    {
        if (interval < TimeSpan.FromSeconds(1)) return Task.Delay(interval, time, cancellation);
        var now = time.GetElapsedTime(_start);
        var second = (long)(now + _earlyTolerance + interval).TotalSeconds;
        lock (_ticks)
        {
            if (!_ticks.TryGetValue(second, out var tick))
            {
                // Continuations must not run inline: a loop that waits for a disk would hold up the others.
                var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _ticks[second] = tick = source.Task;
                _ = CompleteAsync(second, TimeSpan.FromSeconds(second) - now, source);
            }
            return tick.WaitAsync(cancellation);
        }
    }

    private async Task CompleteAsync(long second, TimeSpan delay, TaskCompletionSource source)
    {
        await Task.Delay(delay, time).ConfigureAwait(false);
        lock (_ticks) _ticks.Remove(second);
        source.SetResult();
    }
}
