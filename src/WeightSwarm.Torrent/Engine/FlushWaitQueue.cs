namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Completes flush requests as libtorrent reports finished flushes. The reports arrive in order but carry no id, and
/// libtorrent also flushes unasked when a torrent finishes or pauses. A request therefore completes only once every
/// report that was due has arrived.
/// </summary>
internal sealed class FlushWaitQueue
{
    private readonly List<Waiter> _waiters = [];
    private int _outstanding;
    private Exception? _failure;

    /// <summary>Registers a flush that is about to be requested. The task completes when it is done.</summary>
    public Task Enqueue()
    {
        lock (_waiters)
        {
            var waiter = new Waiter { Reports = ++_outstanding };
            if (_failure is not null)
                waiter.Done.SetException(_failure);
            else
                _waiters.Add(waiter);
            return waiter.Done.Task;
        }
    }

    /// <summary>
    /// Records that libtorrent started a flush by itself, so that its report is not mistaken for a requested one.
    /// </summary>
    public void Expect()
    {
        lock (_waiters)
        {
            _outstanding++;
            foreach (var waiter in _waiters)
                waiter.Reports++;
        }
    }

    /// <summary>
    /// Handles libtorrent's report that a flush has finished. Returns true if the caller must request another flush,
    /// because waiters remain and no further report is guaranteed.
    /// </summary>
    public bool OnFlushed()
    {
        lock (_waiters)
        {
            _outstanding = Math.Max(0, _outstanding - 1);
            foreach (var waiter in _waiters)
                if (--waiter.Reports <= 0)
                    waiter.Done.TrySetResult();
            _waiters.RemoveAll(static waiter => waiter.Reports <= 0);
            if (_waiters.Count == 0)
                return false;
            _outstanding++;
            return true;
        }
    }

    /// <summary>Fails all current and future waiters.</summary>
    public void Fail(Exception error)
    {
        lock (_waiters)
        {
            foreach (var waiter in _waiters)
                waiter.Done.TrySetException(error);
            _waiters.Clear();
            _failure = error;
        }
    }

    private sealed class Waiter
    {
        public int Reports { get; set; }
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
