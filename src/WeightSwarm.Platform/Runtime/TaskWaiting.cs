namespace WeightSwarm.Platform.Runtime;

/// <summary>Waits for a task for a limited time, without ending it.</summary>
public static class TaskWaiting
{
    /// <summary>
    /// Waits until the task ends or <paramref name="timeout"/> passes, and returns whether it has ended. Does not throw
    /// the task's own exception.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled before the task ended.</exception>
    public static async Task<bool> EndsWithinAsync(
        this Task task, TimeSpan timeout, TimeProvider time, CancellationToken cancellation = default)
    {
        await task.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (task.IsCompleted) return true;
        cancellation.ThrowIfCancellationRequested();
        return false;
    }
}
