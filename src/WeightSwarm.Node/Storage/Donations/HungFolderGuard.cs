namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Runs a query with a timeout on a folder whose volume may hang, such as a dead network mount. A query that times out
/// keeps running, and no other is started for that folder until it finishes. Thread-safe.
/// </summary>
internal sealed class HungFolderGuard
{
    // A sleeping disk takes ten seconds to spin up.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(12), _threadLifetime = TimeSpan.FromSeconds(5);

    private readonly HashSet<string> _pending = new(StringComparer.Ordinal);
    // Dedicated threads, so that a hung query does not tie up the thread pool. They are reused, because starting one
    // costs several times as much as a query.
    private readonly List<Worker> _idle = [];

    /// <summary>
    /// Runs a query on a folder; null if it takes over 12 s, or an earlier one there is still running.
    /// </summary>
    public T? Run<T>(string folder, Func<T?> query)
        where T : class
    {
        var task = new Task<T?>(query);
        var done = new ManualResetEventSlim(initialState: false, spinCount: 0);
        lock (_idle)
        {
            if (!_pending.Add(folder)) return null;
            if (_idle.Count == 0) _idle.Add(new Worker(this));
            var worker = _idle[^1];
            _idle.RemoveAt(_idle.Count - 1);
            worker.Start(folder, task, done);
        }
        return done.Wait(_timeout) ? task.GetAwaiter().GetResult() : null;
    }

    private sealed class Worker : IDisposable
    {
        private readonly HungFolderGuard _owner;
        private readonly ManualResetEventSlim _hasWork = new(initialState: false, spinCount: 0);
        private (string Folder, Task Query, ManualResetEventSlim Done) _work;

        public Worker(HungFolderGuard owner)
        {
            _owner = owner;
            new Thread(Run) { IsBackground = true, Name = "folder query" }.UnsafeStart();
        }

        public void Start(string folder, Task query, ManualResetEventSlim done)
        {
            _work = (folder, query, done);
            _hasWork.Set();
        }

        public void Dispose() => _hasWork.Dispose();

        private void Run()
        {
            using var self = this;
            while (true)
            {
                if (!_hasWork.Wait(_threadLifetime))
                {
                    lock (_owner._idle)
                        if (_owner._idle.Remove(this))
                            return;
                    continue;
                }
                var (folder, query, done) = _work;
                _hasWork.Reset();
                query.RunSynchronously(TaskScheduler.Default);
                lock (_owner._idle)
                {
                    _owner._pending.Remove(folder);
                    _owner._idle.Add(this);
                }
                done.Set();
            }
        }
    }
}
