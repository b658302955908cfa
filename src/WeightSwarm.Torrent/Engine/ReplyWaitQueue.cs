namespace WeightSwarm.Torrent.Engine;

/// <summary>A queue of waiters for replies that arrive in request order.</summary>
internal sealed class ReplyWaitQueue<T>
{
    private readonly Queue<TaskCompletionSource<T>> _waiters = [];
    private Exception? _failure;

    /// <summary>Registers a request that is about to be sent. The task completes with its reply.</summary>
    public Task<T> Enqueue()
    {
        var waiter = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiters)
        {
            if (_failure is not null)
                waiter.SetException(_failure);
            else
                _waiters.Enqueue(waiter);
        }
        return waiter.Task;
    }

    public void CompleteNext(T value) => Dequeue()?.TrySetResult(value);

    /// <summary>Fails all current and future waiters.</summary>
    public void Fail(Exception error)
    {
        lock (_waiters)
        {
            _failure = error;
            while (_waiters.TryDequeue(out var waiter))
                waiter.TrySetException(error);
        }
    }

    private TaskCompletionSource<T>? Dequeue()
    {
        lock (_waiters)
            return _waiters.TryDequeue(out var waiter) ? waiter : null;
    }
}
