using System.Collections.Concurrent;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Matches the replies of DHT nodes with the queries that wait for them. Thread-safe.</summary>
internal sealed class DhtQueryTable
{
    // libtorrent gives up after 15 s, but does not report a query that it could not send.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<long, TaskCompletionSource<byte[]?>> _waiting = new();
    private long _lastId;

    /// <summary>Calls <paramref name="send"/> with a new id, and returns its reply; null if there is none.</summary>
    public async Task<byte[]?> QueryAsync(Action<long> send, CancellationToken cancellation)
    {
        var id = Interlocked.Increment(ref _lastId);
        var reply = _waiting[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            send(id);
            await ((Task)reply.Task).WaitAsync(_timeout, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            return reply.Task.IsCompleted ? await reply.Task.ConfigureAwait(false) : null;
        }
        finally
        {
            _waiting.TryRemove(id, out _);
        }
    }

    /// <summary>An empty reply means that the node has not answered, or has answered with an error.</summary>
    public void OnReply(long id, ReadOnlySpan<byte> reply)
    {
        if (_waiting.TryGetValue(id, out var waiter)) waiter.TrySetResult(reply.IsEmpty ? null : reply.ToArray());
    }
}
