using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>A chat webhook on loopback that records the messages it receives.</summary>
internal sealed class WebhookSink : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentQueue<JsonElement> _received = new();

    private WebhookSink()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.MapPost("/hook", async context =>
        {
            context.Response.StatusCode = Status;
            context.Response.Headers.Location = Status == StatusCodes.Status302Found ? "/elsewhere" : default;
            if (Status != StatusCodes.Status200OK) return;
            Authorization = context.Request.Headers.Authorization.ToString();
            using var json = await JsonDocument.ParseAsync(context.Request.Body);
            _received.Enqueue(json.RootElement.Clone());
            await context.Response.WriteAsync("ok");
        });
        _app.MapFallback(context =>
        {
            StrayRequests++;
            return Task.CompletedTask;
        });
    }

    /// <summary>The HTTP status to respond with.</summary>
    public int Status { get; set; } = StatusCodes.Status200OK;

    /// <summary>Number of requests to paths other than the webhook's.</summary>
    public int StrayRequests { get; private set; }

    /// <summary>The Authorization header of the last accepted message.</summary>
    public string Authorization { get; private set; } = "";

    /// <summary>The accepted messages.</summary>
    public IReadOnlyList<JsonElement> Received => [.. _received];

    public string Address => $"{_app.Urls.First()}/hook";

    /// <summary>Names of the reported problems, in order. Resolved problems are prefixed with "-".</summary>
    public IEnumerable<string> ReportedProblems => Received.SelectMany(message => GetNames(message, "troubles", "")
        .Concat(GetNames(message, "over", "-")));

    public static async Task<WebhookSink> StartAsync()
    {
        var sink = new WebhookSink();
        await sink._app.StartAsync();
        return sink;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static IEnumerable<string> GetNames(JsonElement message, string list, string prefix) =>
        message.GetProperty(list).EnumerateArray()
            .Select(diagnostic => prefix + diagnostic.GetProperty("name").GetString());
}
