using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Runs a query with a timeout on a folder whose volume may hang, such as a dead network mount. A query that times out
/// keeps running, and no other is started for that folder until it finishes. Thread-safe.
/// </summary>
internal sealed class PatientLook(TimeSpan patience)
{
    private readonly ConcurrentDictionary<string, Task> _waiting = new(StringComparer.Ordinal);

    /// <summary>Returns the query's result, or null on timeout.</summary>
    public T? Ask<T>(string folder, Func<T?> question)
        where T : class
    {
        if (_waiting.TryGetValue(folder, out var earlier) && !earlier.IsCompleted) return null;
        // Use a dedicated thread so that a hung query does not tie up the thread pool.
        var asked = Task.Factory.StartNew(
            question, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _waiting[folder] = asked;
        if (Task.WaitAny([asked], patience) < 0) return null;
        _waiting.TryRemove(new KeyValuePair<string, Task>(folder, asked));
        return asked.GetAwaiter().GetResult();
    }
}
