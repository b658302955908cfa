namespace WeightSwarm.Platform.Disks;

/// <summary>
/// Dedicated threads for disk operations, so that a hung one does not tie up the thread pool. They are reused, because
/// starting one costs several times as much as a query.
/// </summary>
internal static class DiskWorkerPool
{
    private static readonly TimeSpan _threadLifetime = TimeSpan.FromSeconds(5);
    private static readonly List<Worker> _idle = [];

    public static (Task<T> Task, ManualResetEventSlim Done) Start<T>(Func<T> operation)
    {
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
            Disk.DedicateCurrentThread();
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
