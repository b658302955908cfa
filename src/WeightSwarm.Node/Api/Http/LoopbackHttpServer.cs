using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Http;

/// <summary>
/// The local HTTP server. Listens only on 127.0.0.1 and requires a loopback Host header, so that other sites cannot
/// reach it through a browser (DNS rebinding).
/// </summary>
internal sealed class LoopbackHttpServer(
    DaemonOptions options, LocalHttpPort port, MetricsCollector metrics, ReadinessCheck ready,
    IEnumerable<IHttpRouteProvider> parts, HuggingFaceApiEndpoint endpoint) : IsolatedWebServer("http")
{
    private static readonly string[] _loopbackNames = ["127.0.0.1", "localhost", "[::1]"];

    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxResponseBufferSize = HuggingFaceApiEndpoint.ReadAheadBytes;
        kestrel.Limits.MaxConcurrentConnections = DescriptorBudget.Current.HttpConnections;
        kestrel.Listen(IPAddress.Loopback, options.HttpPort);
    }

    protected override void PrepareRouting(WebApplication app) => app.Use((context, next) =>
    {
        DashboardAuthenticator.SplitScope(context.Request);
        return next(context);
    });

    protected override void Map(WebApplication app)
    {
        app.Use((context, next) => _loopbackNames.Contains(context.Request.Host.Host)
            ? next(context) : RejectAsync(context));
        app.Use((context, next) => context.GetEndpoint() is null ? endpoint.HandleAsync(context) : next(context));
        app.MapGet("/healthz", context => context.Response.WriteAsync("ok\n"));
        app.MapGet("/readyz", async context =>
        {
            var problem = await ready.GetProblemAsync(context.RequestAborted);
            if (problem.Length > 0) context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await context.Response.WriteAsync(problem.Length > 0 ? $"{problem}\n" : "ready\n");
        });
        app.MapGet("/metrics", async context =>
        {
            context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            await context.Response.WriteAsync(await metrics.WriteAsync(context.RequestAborted));
        });
        foreach (var part in parts) part.Map(app);
    }

    protected override void OnStarted() => port.Number = Port;

    private static Task RejectAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        return context.Response.WriteAsync("this server accepts requests only for 127.0.0.1 and localhost\n");
    }
}
