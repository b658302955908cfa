using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Enables control API commands once the services that they use are running, and closes the control socket before those
/// stop. The socket opens earlier, so that clients can see the progress of a slow start.
/// </summary>
internal sealed class ControlApiStartupGate(StartupProgress startup, ControlServer server) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        startup.SetReady();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => server.StopAsync(cancellationToken);
}
