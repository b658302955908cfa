using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Node.Api.Http;

/// <summary>The pages and monitoring routes, which the local and the remote server both serve.</summary>
internal sealed class DashboardRoutes(
    MetricsCollector metrics, ReadinessCheck ready, IEnumerable<IHttpRouteProvider> parts)
{
    /// <summary>Whether a request reads one of the routes for monitoring systems.</summary>
    public static bool IsMonitoring(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Path.Value is "/metrics" or "/healthz" or "/readyz";

    public void Map(WebApplication app)
    {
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

    /// <summary>Sends an error as plain text, which may quote the request.</summary>
    public static Task RejectAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync($"{message}\n");
    }
}
