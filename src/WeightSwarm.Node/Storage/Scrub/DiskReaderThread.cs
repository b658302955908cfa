using System.Collections.Concurrent;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Runs disk reads on a dedicated thread at a low I/O priority. Linux sets I/O priority per thread, and a slow disk
/// must not block reads from other disks.
/// </summary>
/// <remarks>
/// The thread keeps the daemon's CPU priority. A garbage collection stops all managed threads and waits for each of
/// them, so on a busy machine a single thread that gets no CPU time would freeze the whole daemon.
/// </remarks>
internal sealed class DiskReaderThread : IDisposable
{
    private readonly BlockingCollection<Action> _work = [];
    private readonly int _ioPriority;

    /// <summary>Starts the thread. An <paramref name="idle"/> thread reads only when the disk is free.</summary>
    public DiskReaderThread(string name, bool idle)
    {
        _ioPriority = idle ? ScrubSyscalls.IdleClass : ScrubSyscalls.LowestBestEffort;
        new Thread(Run) { IsBackground = true, Name = name }.Start();
    }

    /// <summary>Runs work on the thread, propagating its exceptions to the caller.</summary>
    public Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(() =>
        {
            try
            {
                done.SetResult(RunAtPriority(_ioPriority, work));
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    /// <summary>
    /// Runs work that reads a folder whose disk may hang. By default, the limit in seconds suits one piece.
    /// </summary>
    /// <exception cref="VolumeNotRespondingException">The folder is hung. This thread and whatever the work uses must
    /// be abandoned.</exception>
    public async Task<T> RunAsync<T>(Disk disk, Func<T> work, int? seconds = null)
    {
        seconds ??= _ioPriority == ScrubSyscalls.IdleClass
            ? Disk.BackgroundSeconds : Disk.SlowSeconds;
        return !disk.IsHung && RunAsync(work) is var task
            && await disk.WaitAsync(task, seconds.Value)
            ? await task : throw new VolumeNotRespondingException(disk);
    }

    /// <summary>Stops the thread once its queued work is done.</summary>
    public void Dispose() => _work.CompleteAdding();

    private void Run()
    {
        Disk.DedicateCurrentThread();
        // The queue is never disposed: CompleteAdding may still be using it when this loop ends. It holds no handle.
        foreach (var work in _work.GetConsumingEnumerable()) work();
    }

    /// <summary>Runs work on the calling thread at an I/O priority from <see cref="ScrubSyscalls"/>.</summary>
    public static T RunAtPriority<T>(int ioPriority, Func<T> work)
    {
        // Completing a task can start a thread pool worker, which inherits this thread's priority permanently and may
        // later write the database. So the priority is restored first.
        var normal = ScrubSyscalls.GetIoPriority();
        ScrubSyscalls.SetIoPriority(ioPriority);
        try
        {
            return work();
        }
        finally
        {
            ScrubSyscalls.SetIoPriority(normal);
        }
    }
}
