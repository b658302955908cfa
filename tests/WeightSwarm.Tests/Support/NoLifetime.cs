using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Tests.Support;

/// <summary>An application lifetime that never signals start or stop.</summary>
internal sealed class NoLifetime : IHostApplicationLifetime
{
    public CancellationToken ApplicationStarted => default;
    public CancellationToken ApplicationStopping => default;
    public CancellationToken ApplicationStopped => default;

    public void StopApplication()
    {
    }
}
