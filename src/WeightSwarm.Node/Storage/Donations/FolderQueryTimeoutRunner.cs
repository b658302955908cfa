using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Runs a query with a timeout on a folder whose volume may hang, such as a dead network mount. A query that times out
/// keeps running, and no other is started for that folder until it finishes. Thread-safe.
/// </summary>
internal sealed class FolderQueryTimeoutRunner
{
    // A sleeping disk takes ten seconds to spin up.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(12);

    private readonly ConcurrentDictionary<string, Task> _pending = new(StringComparer.Ordinal);

    /// <summary>Returns the query's result, or null on timeout.</summary>
    public T? Run<T>(string folder, Func<T?> query)
        where T : class
    {
        if (_pending.TryGetValue(folder, out var earlier) && !earlier.IsCompleted) return null;
        // Use a dedicated thread so that a hung query does not tie up the thread pool.
        var task = Task.Factory.StartNew(
            query, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _pending[folder] = task;
        if (Task.WaitAny([task], _timeout) < 0) return null;
        _pending.TryRemove(new KeyValuePair<string, Task>(folder, task));
        return task.GetAwaiter().GetResult();
    }
}
