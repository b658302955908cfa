using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Web.Http;

/// <summary>The pages and monitoring routes, which the local and the remote server both serve.</summary>
internal sealed class DashboardRoutes(
    MetricsCollector metrics, IHostApplicationLifetime lifetime, SwarmHandle swarm,
    IEnumerable<IHttpRouteProvider> providers)
{
    private static readonly TimeSpan _readyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether a request reads one of the routes for monitoring systems.</summary>
    public static bool IsMonitoring(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Path.Value is "/metrics" or "/healthz" or "/readyz";

    public void Map(WebApplication app)
    {
        app.MapGet("/healthz", context => context.Response.WriteAsync("ok\n"));
        app.MapGet("/readyz", async context =>
        {
            var problem = await GetProblemAsync(context.RequestAborted);
            if (problem.Length > 0) context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await context.Response.WriteAsync(problem.Length > 0 ? $"{problem}\n" : "ready\n");
        });
        app.MapGet("/metrics", async context =>
        {
            context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            await context.Response.WriteAsync(await metrics.WriteAsync(context.RequestAborted));
        });
        foreach (var provider in providers) provider.Map(app);
    }

    /// <summary>Sends an error as plain text, which may quote the request.</summary>
    public static Task RejectAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync($"{message}\n");
    }

    /// <summary>Returns why the daemon is not ready; empty if it is responsive, not merely running.</summary>
    private async Task<string> GetProblemAsync(CancellationToken cancellation)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested) return "the daemon is stopping";
        if (!lifetime.ApplicationStarted.IsCancellationRequested) return "the daemon is starting";
        try
        {
            await swarm.FlushAsync(cancellation).WaitAsync(_readyTimeout, cancellation);
            return "";
        }
        catch (TimeoutException)
        {
            return $"the daemon is stalled: its main loop has not responded for {_readyTimeout.TotalSeconds} seconds";
        }
    }
}
