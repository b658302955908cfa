namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The circuit breaker and concurrency limit for one server that models are downloaded from.</summary>
internal sealed class OriginThrottle : IDisposable
{
    /// <summary>Maximum number of concurrent requests to one server, across all models.</summary>
    public const int MaxRequests = 4;

    public OriginCircuitBreaker Health { get; } = new();

    public SemaphoreSlim Slots { get; } = new(MaxRequests, MaxRequests);

    public void Dispose() => Slots.Dispose();
}
