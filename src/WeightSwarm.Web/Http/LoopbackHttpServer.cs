using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// The local HTTP server. Listens only on 127.0.0.1 and requires a loopback Host header, so that other sites cannot
/// reach it through a browser (DNS rebinding).
/// </summary>
internal sealed class LoopbackHttpServer(
    DaemonOptions options, HttpServerPorts ports, DashboardRoutes routes, HubApiEndpoint endpoint,
    ILocalUserGuard guard, LiveSettings settings, HttpServerProblems problems)
    : OptionalHttpServer("local HTTP", SettingTable.HttpPort, settings, problems)
{
    private static readonly string[] _loopbackNames = ["127.0.0.1", "localhost", "[::1]"];

    private static readonly string[] _proxyHeaders =
        ["Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"];

    protected override IPEndPoint ConfiguredAddress => new(IPAddress.Loopback, options.HttpPort);

    // An unavailable remote dashboard counts too, or a proxy would get in whenever a VPN is down.
    private IPEndPoint? RemoteDashboard =>
        ports.Dashboard ?? Settings.Latest.GetAll<IPEndPoint>(SettingTable.DashboardListen).FirstOrDefault();

    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxResponseBufferSize = HubApiEndpoint.ReadAheadBytes;
        kestrel.Limits.MaxConcurrentConnections = FileDescriptorBudget.Current.HttpConnections;
        kestrel.Listen(Address!);
    }

    protected override void PrepareRouting(WebApplication app) => app.Use((context, next) =>
    {
        FormOrigin.SetSite(context, host => _loopbackNames.Contains(host), url: null);
        DashboardAuthenticator.SplitScope(context.Request);
        return next(context);
    });

    protected override void Map(WebApplication app)
    {
        // A proxy that points here by mistake would bypass the remote dashboard's password. Without a remote
        // dashboard, the owner may rely on the proxy's own authentication.
        app.Use((context, next) => RemoteDashboard is not { } remote || !IsProxied(context.Request) ? next(context)
            : DashboardRoutes.RejectAsync(
                context, StatusCodes.Status403Forbidden,
                "the local dashboard has no password, so it accepts no requests from a proxy: point the proxy at port "
                + $"{remote.Port} (dashboard.listen)"));
        app.Use((context, next) => _loopbackNames.Contains(context.Request.Host.Host) ? next(context)
            : DashboardRoutes.RejectAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                "this server accepts requests only for 127.0.0.1 and localhost"));
        app.Use(guard.HandleAsync);
        app.Use((context, next) => context.GetEndpoint() is null && HubApiEndpoint.IsAddressed(context.Request)
            ? endpoint.HandleAsync(context) : next(context));
        routes.Map(app);
    }

    protected override void OnStarted() => ports.Loopback = Port;

    protected override void OnStopped() => ports.Loopback = 0;

    // By default nginx adds no header and rewrites Host, but uses HTTP/1.0, as otherwise only simple probes do.
    private static bool IsProxied(HttpRequest request) => _proxyHeaders.Any(request.Headers.ContainsKey)
        || (HttpProtocol.IsHttp10(request.Protocol) && request.Path.Value is not ("/healthz" or "/readyz"));
}
