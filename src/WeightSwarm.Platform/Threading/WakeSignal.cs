namespace WeightSwarm.Platform.Threading;

/// <summary>
/// Lets any thread end one loop's current or next wait. Signals coalesce, so the loop must check its condition after
/// each wait.
/// </summary>
public sealed class WakeSignal
{
    private TaskCompletionSource _source = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the next wait will end at once.</summary>
    public bool IsSet => Volatile.Read(ref _source).Task.IsCompleted;

    /// <summary>Wakes the current or the next waiter.</summary>
    public void Set() => Volatile.Read(ref _source).TrySetResult();

    /// <summary>Waits until the signal is set, and resets it.</summary>
    public Task WaitAsync(CancellationToken cancellation) => WaitAsync(_source.Task.WaitAsync(cancellation));

    /// <summary>Waits for a signal or for <paramref name="timeout"/>, whose cancellation it passes on.</summary>
    public async Task WaitAsync(Task timeout)
    {
        await await Task.WhenAny(timeout, _source.Task);
        Interlocked.Exchange(ref _source, new(TaskCreationOptions.RunContinuationsAsynchronously));
    }
}
