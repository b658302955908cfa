using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Meters a Hugging Face download and limits it to its share of the rate limits. Thread-safe.</summary>
internal sealed class HubDownloadThrottle(Action<long> onCounted, TimeProvider time) : IBandwidthConsumer
{
    // Small steps keep the measured rate steady at a low limit, and let the connections take turns.
    private const int StepBytes = 8 << 10;

    private readonly ByteRateLimiter _bucket = new(time);
    private long _received;

    /// <summary>Counts a received block, and returns when the limit allows the next one to be read.</summary>
    public async Task ConsumeAsync(int bytes, CancellationToken cancellation)
    {
        try
        {
            while (bytes > 0)
            {
                var step = _bucket.Rate == 0 ? bytes : Math.Min(bytes, StepBytes);
                Count(step);
                bytes -= step;
                await _bucket.WaitAsync(step, TrafficPriority.High, cancellation);
            }
        }
        finally
        {
            // A pause cancels the wait, but the rest of the block has arrived too.
            Count(bytes);
        }
    }

    public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation) =>
        Task.FromResult((0L, Interlocked.Read(ref _received)));

    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
    {
        _bucket.Rate = limits.Down;
        return Task.CompletedTask;
    }

    private void Count(int bytes)
    {
        Interlocked.Add(ref _received, bytes);
        onCounted(bytes);
    }
}
