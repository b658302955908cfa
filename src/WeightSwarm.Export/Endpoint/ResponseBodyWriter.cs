using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Limits the rate of a response.</summary>
internal interface ISendLimiter
{
    /// <summary>The most bytes to ask for at a time.</summary>
    int MaxChunkBytes { get; }

    /// <summary>The time after which a client that has stopped reading loses its connection.</summary>
    TimeSpan ReadTimeout { get; }

    /// <summary>Waits until a chunk may be sent, and counts it.</summary>
    /// <exception cref="ModelEndpointException">Nothing more may be sent.</exception>
    Task WaitToSendAsync(HttpContext context, int bytes);
}

/// <summary>
/// Writes verified bytes to a response. Clients time out after 10 s without data, so it holds back the last bytes, and
/// sends them one by one during any wait. Not thread-safe.
/// </summary>
internal sealed class ResponseBodyWriter(
    HttpContext context, PipeWriter output, ISendLimiter? limiter, TimeProvider time)
{
    // Lasts longer than the streamer's stall timeout.
    private const int ReserveBytes = 512;

    private static readonly TimeSpan _trickleInterval = TimeSpan.FromSeconds(2);

    private ReadOnlyMemory<byte> _reserve;
    private long _sentAt = time.GetTimestamp();

    /// <summary>Sends bytes. Unless they are the last, a few wait for the next call.</summary>
    /// <exception cref="IOException">The client has disconnected or stopped reading.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, bool isLast)
    {
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, limiter?.MaxChunkBytes ?? int.MaxValue);
            // Even an empty write would commit the status, which the limiter can still change.
            if (!_reserve.IsEmpty) output.Write(_reserve.Span);
            _reserve = bytes[..count];
            bytes = bytes[count..];
            if (limiter is not null) await TrickleUntilAsync(limiter.WaitToSendAsync(context, count));
            var kept = isLast ? 0 : Math.Min(_reserve.Length, ReserveBytes);
            await SendAsync(_reserve.Length - kept);
        }
        // The caller reuses its buffer.
        _reserve = _reserve.ToArray();
    }

    /// <summary>Waits for a task, and keeps the client from timing out meanwhile.</summary>
    /// <exception cref="IOException">The client has disconnected or stopped reading.</exception>
    public async Task<T> KeepAliveAsync<T>(Task<T> task)
    {
        await TrickleUntilAsync(task);
        return await task;
    }

    private async Task TrickleUntilAsync(Task task)
    {
        try
        {
            while (!task.IsCompleted && !_reserve.IsEmpty)
            {
                var left = _trickleInterval - time.GetElapsedTime(_sentAt);
                if (left <= TimeSpan.Zero) await SendAsync(1);
                else await task.WaitAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            // A reader must not be disposed of while it works.
            await task;
        }
    }

    private async Task SendAsync(int count)
    {
        _reserve.Span[..count].CopyTo(output.GetSpan(count));
        output.Advance(count);
        _reserve = _reserve[count..];
        try
        {
            var flush = output.FlushAsync(context.RequestAborted).AsTask();
            var result = await flush.WaitAsync(limiter?.ReadTimeout ?? Timeout.InfiniteTimeSpan, time);
            if (result.IsCompleted) throw new IOException("the client has disconnected");
        }
        catch (TimeoutException e)
        {
            context.Abort();
            throw new IOException("the client has stopped reading", e);
        }
        _sentAt = time.GetTimestamp();
    }
}
