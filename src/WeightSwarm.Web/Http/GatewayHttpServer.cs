using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Control.Server;
using WeightSwarm.Export.Gateway;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>Serves the public gateway to anyone, if the owner has configured a port for it.</summary>
internal sealed partial class GatewayHttpServer(
    DaemonOptions options, GatewayEndpoint endpoint, GatewayPieceBuffer buffer, BandwidthLimiter bandwidth,
    GatewayTraffic traffic, VisitorLimiter visitors, LiveSettings settings, HttpServerProblems problems, Clock clock,
    FinderGateway finder, ILogger<GatewayHttpServer> log)
    : OptionalHttpServer("gateway", SettingTable.GatewayPort, settings, problems), IStatusSource
{
    private const int MaxRequestBytes = 64 << 10;

    // TCP_NOTSENT_LOWAT. Without it, the kernel buffers megabytes for each slow visitor.
    private const int TcpLevel = 6, MaxUnsentOption = 25, MaxUnsentBytes = 128 << 10;

    private Task<IDisposable>? _bandwidthShare;
    private bool _hasDeletedLeftovers;

    protected override IPEndPoint? ConfiguredAddress =>
        options.GatewayPort == 0 ? null : new IPEndPoint(options.BindAddress, options.GatewayPort);

    public Task AddStatusAsync(V1.StatusReply reply, CancellationToken cancellation)
    {
        if (ConfiguredAddress is not null) reply.Gateway = endpoint.GetStatus();
        return Task.CompletedTask;
    }

    protected override void CheckDependencies(bool isWanted)
    {
        if (!_hasDeletedLeftovers) buffer.DeleteLeftovers();
        _hasDeletedLeftovers = true;
    }

    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxConcurrentConnections = visitors.MaxConnections;
        kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
        kestrel.Limits.KeepAliveTimeout = TimeSpan.FromSeconds(30);
        kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 1_000, TimeSpan.FromSeconds(10));
        kestrel.Limits.MinResponseDataRate = new MinDataRate(bytesPerSecond: 1_000, TimeSpan.FromMinutes(1));
        var perClient = new ClientConnectionLimiter(2 * VisitorLimiter.MaxPerVisitor, VisitorLimiter.GetKey);
        kestrel.Listen(Address!, listen => listen.Use(perClient.HandleAsync).Use(LimitSendBuffer));
    }

    protected override void AddServices(IServiceCollection services) => services
        .AddSingleton<IConnectionListenerFactory>(
            new InterfaceBoundListenerFactory(options, isLan: false) { ReadBufferBytes = MaxRequestBytes });

    protected override void Map(WebApplication app) => app.Run(HandleAsync);

    protected override void OnStarted()
    {
        // The port closes only when the daemon stops, so the share is never given back.
        _bandwidthShare ??= bandwidth.JoinAsync(traffic, CancellationToken.None);
        finder.SetListening(true);
        LogListening(Port);
    }

    protected override void OnFailed() => finder.SetListening(false);

    protected override void OnStopped()
    {
    }

    private static Task LimitSendBuffer(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.Get<IConnectionSocketFeature>()?.Socket
            .SetRawSocketOption(TcpLevel, MaxUnsentOption, BitConverter.GetBytes(MaxUnsentBytes));
        return next(connection);
    }

    private Task HandleAsync(HttpContext context)
    {
        clock.ReportActivity();
        finder.OnRequest(context.Connection.RemoteIpAddress, context.Connection.LocalIpAddress);
        context.Response.OnStarting(() =>
        {
            var headers = context.Response.Headers;
            // A model's HTML file must never run with the origin of the site that shares this host.
            headers.ContentSecurityPolicy = "default-src 'none'; sandbox";
            headers.XContentTypeOptions = "nosniff";
            headers["X-Robots-Tag"] = "noindex, nofollow";
            // nginx would otherwise copy up to 1 GB for each visitor to its own disk.
            headers["X-Accel-Buffering"] = "no";
            // A listing or an error must not outlast a withdrawal or an outage either.
            headers.CacheControl = "no-cache";
            // A visitor who has to wait must not keep one of the port's connections.
            if (headers.RetryAfter.Count > 0) headers.Connection = "close";
            return Task.CompletedTask;
        });
        return endpoint.HandleAsync(context);
    }

    [LoggerMessage(2917, LogLevel.Information, "Serving the public gateway on port {Port}")]
    private partial void LogListening(int port);
}
