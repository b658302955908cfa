namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The circuit breaker and concurrency limit for one server that models are downloaded from.</summary>
public sealed class OriginThrottle : IDisposable
{
    /// <summary>
    /// The most concurrent requests to one server, for all of a node's downloads together. Hugging Face's own client
    /// uses as many.
    /// </summary>
    public const int MaxRequests = 8;

    /// <summary>The backoff that applies to the whole server.</summary>
    public OriginCircuitBreaker Health { get; } = new();

    /// <summary>Enforces <see cref="MaxRequests"/>.</summary>
    public SemaphoreSlim Slots { get; } = new(MaxRequests, MaxRequests);

    /// <inheritdoc/>
    public void Dispose() => Slots.Dispose();
}
