using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Asks for folders whose volume may never answer, as those of a server that is gone: the question is left to wait by
/// itself, and until it has its answer no other is asked there. May be used from any thread.
/// </summary>
/// <param name="patience">How long an answer is waited for.</param>
internal sealed class PatientLook(TimeSpan patience)
{
    private readonly ConcurrentDictionary<string, Task> _waiting = new(StringComparer.Ordinal);

    /// <summary>The answer; null, too, when it does not come in time.</summary>
    public T? Ask<T>(string folder, Func<T?> question)
        where T : class
    {
        if (_waiting.TryGetValue(folder, out var earlier) && !earlier.IsCompleted) return null;
        // A thread of its own: those of the pool are few, and are needed for everything else.
        var asked = Task.Factory.StartNew(
            question, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _waiting[folder] = asked;
        if (Task.WaitAny([asked], patience) < 0) return null;
        _waiting.TryRemove(new KeyValuePair<string, Task>(folder, asked));
        return asked.GetAwaiter().GetResult();
    }
}
