using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Checks that the daemon is responsive, not merely running.</summary>
internal sealed class ReadinessCheck(IHostApplicationLifetime lifetime, SwarmHandle swarm)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns why the daemon is not ready; empty if it is ready.</summary>
    public async Task<string> GetProblemAsync(CancellationToken cancellation)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested) return "the daemon is stopping";
        if (!lifetime.ApplicationStarted.IsCancellationRequested) return "the daemon is starting";
        try
        {
            await swarm.FlushAsync(cancellation).WaitAsync(_timeout, cancellation);
            return "";
        }
        catch (TimeoutException)
        {
            return $"the daemon is stalled: its main loop has not responded for {_timeout.TotalSeconds} seconds";
        }
    }
}
