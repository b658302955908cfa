using Grpc.Core;

namespace WeightSwarm.Control.Server;

/// <summary>
/// Streams throttled progress to a client. Updates can be offered from any thread and are sent one at a time, a few
/// times a second; those that arrive sooner are dropped. The result follows the last update.
/// </summary>
internal sealed class ThrottledProgressStream<T>(IServerStreamWriter<T> writer, TimeProvider time)
    where T : class
{
    private static readonly TimeSpan _minInterval = TimeSpan.FromMilliseconds(150);

    private readonly Lock _lock = new();
    private Task _writing = Task.CompletedTask;
    private long _last;

    public void Offer(T progress)
    {
        lock (_lock)
        {
            if (!_writing.IsCompletedSuccessfully || (_last != 0 && time.GetElapsedTime(_last) < _minInterval)) return;
            _last = time.GetTimestamp();
            _writing = writer.WriteAsync(progress);
        }
    }

    public async Task FinishAsync(T result)
    {
        await _writing;
        await writer.WriteAsync(result);
    }
}
