using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>
/// Counts and limits what the public gateway sends to visitors and receives from holders. It obeys both its share of
/// the owner's limits and the outsiders' limits. Thread-safe.
/// </summary>
public sealed class GatewayTraffic(TimeProvider time) : IOutsiderConsumer
{
    private readonly ByteRateLimiter _up = new(time), _down = new(time);
    private readonly Lock _lock = new();
    private RateLimits _share, _spare;
    private long _sentBytes, _receivedBytes;

    /// <summary>Whether sending is limited now, so that visitors should take turns with small chunks.</summary>
    public bool IsSendingLimited => _up.Rate > 0;

    /// <inheritdoc/>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <inheritdoc/>
    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <summary>Waits until a chunk may be sent to a visitor, and counts it.</summary>
    public async Task WaitToSendAsync(int bytes, CancellationToken cancellation)
    {
        await _up.WaitAsync(bytes, TrafficPriority.Medium, cancellation);
        Interlocked.Add(ref _sentBytes, bytes);
    }

    /// <inheritdoc/>
    public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation) =>
        Task.FromResult((SentBytes, ReceivedBytes));

    /// <inheritdoc/>
    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
    {
        lock (_lock) Apply(limits, _spare);
        return Task.CompletedTask;
    }

    /// <summary>Counts a chunk from a holder, and waits until the next may be read.</summary>
    internal Task OnReceivedAsync(int bytes, CancellationToken cancellation)
    {
        Interlocked.Add(ref _receivedBytes, bytes);
        return _down.WaitAsync(bytes, TrafficPriority.Medium, cancellation);
    }

    /// <inheritdoc/>
    public void Restrict(RateLimits spare)
    {
        lock (_lock) Apply(_share, spare);
    }

    private void Apply(RateLimits share, RateLimits spare)
    {
        (_share, _spare) = (share, spare);
        _up.Rate = RateLimitAllocator.Lowest(share.Up, spare.Up);
        _down.Rate = RateLimitAllocator.Lowest(share.Down, spare.Down);
    }
}
