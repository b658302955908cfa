using System.Collections.Concurrent;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>A folder's disk or file server hangs. This says nothing about the data there.</summary>
internal sealed class VolumeNotRespondingException(string folder)
    : IOException($"the volume of {folder} is not responding");

/// <summary>
/// Runs file operations with a timeout on folders whose volume may hang, such as a dead network mount. A folder is a
/// donated folder or a folder of the user's own files, named by its real path. Thread-safe.
/// </summary>
/// <remarks>
/// A blocked system call cannot be cancelled. It keeps its thread, and its folder counts as hung until it returns.
/// Operations on a hung folder fail at once, so they neither use up threads nor overlap with an abandoned write. An
/// operation is abandoned when it exceeds its limit, or as soon as its mount has not answered statfs(2) for
/// <see cref="ProbeSeconds"/>, which makes every folder on that mount hung.
/// </remarks>
internal static class HungFolderGuard
{
    /// <summary>The limit for reading a little metadata. A sleeping disk takes ten seconds to spin up.</summary>
    public const int ProbeSeconds = 12;

    /// <summary>The limit for reading or writing one piece, or the metadata of one model.</summary>
    public const int DefaultSeconds = 30;

    /// <summary>The limit for deleting files, or for writing small files durably behind a queue of writes.</summary>
    public const int SlowSeconds = 120;

    /// <summary>The limit for flushing a slice, or for a read at idle priority.</summary>
    public const int BackgroundSeconds = 900;

    /// <summary>For work whose duration depends on the size of a model.</summary>
    public const int NoLimit = int.MaxValue;

    // The recovery time lets the calls that were queued behind a blocked one finish before the folder is used again.
    private static readonly TimeSpan _tick = TimeSpan.FromSeconds(1), _recovery = TimeSpan.FromSeconds(2),
        _threadLifetime = TimeSpan.FromSeconds(5);
    private static readonly ConcurrentDictionary<Func<string, bool>, bool> _hangs = [];

    // Dedicated threads, so that a hung operation does not tie up the thread pool. They are reused, because starting
    // one costs several times as much as a query.
    private static readonly List<Worker> _idle = [];
    private static int _changes;

    /// <summary>A number that changes whenever a folder starts or stops being hung.</summary>
    public static int Changes => Volatile.Read(ref _changes);

    public static bool IsHung(string folder) => !_hangs.IsEmpty && _hangs.Any(hang => hang.Key(folder));

    /// <summary>Marks the folders that <paramref name="covers"/> accepts as hung until a blocked task ends.</summary>
    public static void Report(Task blocked, Func<string, bool> covers)
    {
        _hangs[covers] = true;
        Interlocked.Increment(ref _changes);
        _ = ClearAsync();

        async Task ClearAsync()
        {
            await blocked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(_recovery);
            _hangs.TryRemove(covers, out _);
            Interlocked.Increment(ref _changes);
        }
    }

    /// <summary>Runs an operation on a folder and blocks until it ends. Its exceptions are propagated.</summary>
    /// <exception cref="VolumeNotRespondingException">The folder is hung. The operation may still run.</exception>
    public static T Run<T>(string folder, Func<T> operation, int seconds = DefaultSeconds)
    {
        var (task, done) = Start(folder, operation);
        return (done.Wait(_tick) ? task : FinishAsync(folder, task, seconds - 1)).GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(string folder, Action operation, int seconds = DefaultSeconds) =>
        Run(folder, ToFunction(operation), seconds);

    /// <summary>As <see cref="Run{T}"/>, but returns <paramref name="whenHung"/> if the folder is hung.</summary>
    public static T RunOr<T>(T whenHung, string folder, Func<T> operation, int seconds = DefaultSeconds)
    {
        try
        {
            return Run(folder, operation, seconds);
        }
        catch (VolumeNotRespondingException)
        {
            return whenHung;
        }
    }

    /// <summary>As <see cref="Run{T}"/>, but does nothing if the folder is hung.</summary>
    public static void TryRun(string folder, Action operation, int seconds = DefaultSeconds) =>
        RunOr(false, folder, ToFunction(operation), seconds);

    /// <summary>As <see cref="Run{T}"/>, without blocking the caller's thread.</summary>
    public static async Task<T> RunAsync<T>(string folder, Func<T> operation, int seconds = DefaultSeconds) =>
        await FinishAsync(folder, Start(folder, operation).Task, seconds);

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(string folder, Action operation, int seconds = DefaultSeconds) =>
        RunAsync(folder, ToFunction(operation), seconds);

    /// <summary>
    /// Waits for work that uses a folder on a thread of its own. Returns false, with the work still running, once the
    /// folder is hung. Exceeding the limit makes it so.
    /// </summary>
    public static async Task<bool> WaitAsync(string folder, Task work, int seconds = NoLimit)
    {
        MountProbe? probe = null;
        // Ticks are counted, not time, so that a process that was suspended does not blame its disks.
        for (var waited = 1; !work.IsCompleted; waited++)
        {
            if (IsHung(folder)) return false;
            await work.WaitAsync(_tick).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted) break;
            if (probe is not { Answer.IsCompleted: false }) probe = new MountProbe(folder, waited);
            else if (waited - probe.StartedAt >= ProbeSeconds - 2) Report(probe.Answer, probe.Covers);
            if (waited >= seconds) Report(work, other => other == folder);
        }
        return true;
    }

    private static Func<bool> ToFunction(Action operation) => () =>
    {
        operation();
        return true;
    };

    private static async Task<T> FinishAsync<T>(string folder, Task<T> task, int seconds)
    {
        if (await WaitAsync(folder, task, seconds)) return await task;
        Report(task, other => other == folder);
        throw new VolumeNotRespondingException(folder);
    }

    private static (Task<T> Task, ManualResetEventSlim Done) Start<T>(string? folder, Func<T> operation)
    {
        if (folder is not null && IsHung(folder)) throw new VolumeNotRespondingException(folder);
        var task = new Task<T>(operation, TaskCreationOptions.RunContinuationsAsynchronously);
        var done = new ManualResetEventSlim(initialState: false, spinCount: 0);
        lock (_idle)
        {
            if (_idle.Count == 0) _idle.Add(new Worker());
            _idle[^1].Start(task, done);
            _idle.RemoveAt(_idle.Count - 1);
        }
        return (task, done);
    }

    /// <summary>Asks the mount that contains a folder for its free space. An error is an answer too.</summary>
    private sealed class MountProbe
    {
        private volatile string[] _mounts = [];
        private volatile string? _point;

        public MountProbe(string folder, int startedAt) => (StartedAt, Answer) = (startedAt, Start(null, () =>
        {
            _mounts = File.ReadAllLines("/proc/self/mountinfo");
            return Posix.GetSpace(_point = MountEntry.Find(folder, _mounts)?.Point ?? folder);
        }).Task);

        public int StartedAt { get; }

        public Task Answer { get; }

        public bool Covers(string folder) => _point is { } point && DonationPaths.IsWithin(folder, point)
            && MountEntry.Find(folder, _mounts)?.Point == point;
    }

    private sealed class Worker : IDisposable
    {
        private readonly ManualResetEventSlim _hasWork = new(initialState: false, spinCount: 0);
        private (Task Operation, ManualResetEventSlim Done) _work;

        public Worker() => new Thread(Run) { IsBackground = true, Name = "folder query" }.UnsafeStart();

        public void Start(Task operation, ManualResetEventSlim done)
        {
            _work = (operation, done);
            _hasWork.Set();
        }

        public void Dispose() => _hasWork.Dispose();

        private void Run()
        {
            using var self = this;
            while (true)
            {
                if (_hasWork.Wait(_threadLifetime))
                {
                    RunWork();
                    continue;
                }
                lock (_idle)
                    if (_idle.Remove(this))
                        return;
            }
        }

        private void RunWork()
        {
            // An idle thread must not keep the result, which may be a whole piece.
            var (operation, done) = _work;
            _work = default;
            _hasWork.Reset();
            operation.RunSynchronously(TaskScheduler.Default);
            lock (_idle) _idle.Add(this);
            done.Set();
        }
    }
}
