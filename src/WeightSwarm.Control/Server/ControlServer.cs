using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Hosting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Server;

/// <summary>
/// Serves the control socket in the state folder to root and the daemon's user and group. Each caller is checked,
/// because a NAS may forbid or undo the socket's mode.
/// </summary>
internal sealed class ControlServer(
    StateFolder state, ControlService service, SettleBarrier barrier, DaemonOptions options)
    : KestrelHostedService("control")
{
    /// <summary>The route of the <see cref="SettleBarrier"/>. Only a daemon that a test has seeded serves it.</summary>
    internal const string SettleRoute = "/settle";

    // Requests can contain a large .torrent.
    private const int MaxRequestBytes = 64 * 1024 * 1024;
    private const UnixFileMode Mode0660 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    private uint[] _groups = SecretFiles.TrustsGroup ? [FileOwner.CurrentGroupId] : [];

    protected override void Listen(KestrelServerOptions kestrel)
    {
        state.RemoveStaleControlSocket();
        kestrel.Limits.MaxConcurrentConnections = FileDescriptorBudget.Current.ControlConnections;
        kestrel.ListenUnixSocket(state.ControlSocketPath, endpoint => endpoint.Protocols = HttpProtocols.Http2);
    }

    protected override void AddServices(IServiceCollection services)
    {
        services.AddPlainGrpc(MaxRequestBytes);
        services.AddGrpcServices(service.Build());
    }

    protected override void Map(WebApplication app)
    {
        app.MapGrpcService<GrpcMethodRegistration>();
        if (!options.Test.Seed.IsEmpty) app.MapPost(SettleRoute, context => barrier.WaitAsync(context.RequestAborted));
    }

    protected override void PrepareRouting(WebApplication app) => app.Use((context, next) =>
        CallingUnixUserResolver.IsAdministrator(context, _groups) ? next(context) : RejectAsync(context.Response));

    protected override void OnStarted()
    {
        SecretFiles.TrySetMode(state.ControlSocketPath, Mode0660);
        // A set-group-ID folder names another group. On a container's volume, the NAS chose it instead of the owner.
        if (!ContainerEnvironment.IsCurrent && Posix.Statx(state.ControlSocketPath) is { } socket)
            _groups = [.. _groups, socket.Group];
    }

    private static Task RejectAsync(HttpResponse response)
    {
        response.ContentType = "application/grpc";
        response.Headers["grpc-status"] = $"{(int)Grpc.Core.StatusCode.PermissionDenied}";
        response.Headers["grpc-message"] =
            $"this user may not control the daemon: run the command as root or as user {FileOwner.CurrentUserId}";
        response.Headers["weightswarm-exit"] = $"{(int)ExitCode.Refused}";
        response.Headers["weightswarm-code"] = ErrorCode.NotPermitted.ToName();
        return Task.CompletedTask;
    }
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
