namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The circuit breaker and concurrency limit for one server that models are downloaded from.</summary>
internal sealed class OriginThrottle : IDisposable
{
    /// <summary>Maximum number of concurrent requests to one server for replicas, across all models.</summary>
    public const int MaxRequests = 4;

    /// <summary>The same for the models that this node adds. Hugging Face's own client uses as many.</summary>
    public const int MaxJobRequests = 8;

    public OriginCircuitBreaker Health { get; } = new();

    public SemaphoreSlim Slots { get; } = new(MaxRequests, MaxRequests);

    public SemaphoreSlim JobSlots { get; } = new(MaxJobRequests, MaxJobRequests);

    public void Dispose()
    {
        Slots.Dispose();
        JobSlots.Dispose();
    }
}
