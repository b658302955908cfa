using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Admits commands while the services that they use are running. The control socket opens earlier, so that it can
/// report the progress of a slow start.
/// </summary>
internal sealed class ControlGate(StartupProgress startup, ControlServer server) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        startup.SetReady();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => server.StopAsync(cancellationToken);
}
