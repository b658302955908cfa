namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Runs a loop's long-running tasks in the background. They are not awaited individually: a failure of any of them
/// faults the group, which ends the owning loop. Thread-safe.
/// </summary>
public sealed class BackgroundTaskGroup
{
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Faults with the first failure of any started task. Never completes successfully.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Starts a task and returns at its first await.</summary>
    public void Start(Func<Task> work) => _ = WatchAsync(work);

    private async Task WatchAsync(Func<Task> work)
    {
        var done = RunAsync(work);
        await done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (done.IsFaulted) _failed.TrySetException(done.Exception.InnerExceptions);
        else if (done.IsCanceled) _failed.TrySetException(new TaskCanceledException(done));
    }

    // Captures exceptions thrown before the first await in the task.
    private static async Task RunAsync(Func<Task> work) => await work().ConfigureAwait(false);
}
