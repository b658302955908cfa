using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Runs disk reads on a dedicated thread. Linux sets I/O priority per thread, and a slow disk must not block reads from
/// other disks.
/// </summary>
internal sealed class DiskReaderThread : IDisposable
{
    private readonly BlockingCollection<Action> _work = [];

    /// <summary>Starts the thread. An <paramref name="idle"/> thread reads only when the disk is free.</summary>
    public DiskReaderThread(string name, bool idle) => new Thread(() =>
    {
        ScrubSyscalls.LowerPriority(idle);
        foreach (var work in _work.GetConsumingEnumerable()) work();
        _work.Dispose();
    })
    {
        IsBackground = true,
        Name = name,
    }.Start();

    /// <summary>Runs work on the thread, propagating its exceptions to the caller.</summary>
    public Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    /// <summary>Stops the thread once its queued work is done.</summary>
    public void Dispose() => _work.CompleteAdding();
}
