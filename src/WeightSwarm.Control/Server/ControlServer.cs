using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Server;

/// <summary>Serves the control socket in the state folder. Mode 0660 gives access to the owner and group.</summary>
internal sealed class ControlServer(StateFolder state, ControlService service) : KestrelHostedService("control")
{
    // Requests can contain a large .torrent.
    private const int MaxRequestBytes = 64 * 1024 * 1024;
    private const UnixFileMode Mode0660 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    protected override void Listen(KestrelServerOptions kestrel)
    {
        state.RemoveStaleControlSocket();
        kestrel.Limits.MaxConcurrentConnections = FileDescriptorBudget.Current.ControlConnections;
        kestrel.ListenUnixSocket(state.ControlSocketPath, endpoint => endpoint.Protocols = HttpProtocols.Http2);
    }

    protected override void AddServices(IServiceCollection services)
    {
        services.AddPlainGrpc(MaxRequestBytes);
        services.AddGrpcService(service.Build());
    }

    protected override void Map(WebApplication app) => app.MapGrpcService<GrpcMethodRegistration>();

    protected override void OnStarted() => File.SetUnixFileMode(state.ControlSocketPath, Mode0660);
}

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
