namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The circuit breaker and concurrency limit for one server that models are downloaded from.</summary>
public sealed class OriginThrottle : IDisposable
{
    /// <summary>Maximum number of concurrent requests to one server for replicas, across all models.</summary>
    internal const int MaxRequests = 4;

    /// <summary>The same for the models that this node adds. Hugging Face's own client uses as many.</summary>
    public const int MaxJobRequests = 8;

    /// <summary>The backoff that applies to the whole server.</summary>
    public OriginCircuitBreaker Health { get; } = new();

    internal SemaphoreSlim Slots { get; } = new(MaxRequests, MaxRequests);

    /// <summary>Limits the concurrent requests of all download jobs to this server.</summary>
    public SemaphoreSlim JobSlots { get; } = new(MaxJobRequests, MaxJobRequests);

    /// <inheritdoc/>
    public void Dispose()
    {
        Slots.Dispose();
        JobSlots.Dispose();
    }
}
