using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace WeightSwarm.IntegrationTests.Notices;

/// <summary>A chat tool's webhook on loopback: keeps what it is sent.</summary>
internal sealed class WebhookSink : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentQueue<JsonElement> _got = new();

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
            using var json = await JsonDocument.ParseAsync(context.Request.Body);
            _got.Enqueue(json.RootElement.Clone());
            await context.Response.WriteAsync("ok");
        });
        _app.MapFallback(context =>
        {
            Strays++;
            return Task.CompletedTask;
        });
    }

    /// <summary>What it answers with.</summary>
    public int Status { get; set; } = StatusCodes.Status200OK;

    /// <summary>Requests to other addresses than its own.</summary>
    public int Strays { get; private set; }

    /// <summary>Everything that it took.</summary>
    public IReadOnlyList<JsonElement> Got => [.. _got];

    public string Address => $"{_app.Urls.First()}/hook";

    /// <summary>The names of the troubles that it was told of, in that order, with - before what is over.</summary>
    public IEnumerable<string> Told => Got.SelectMany(message => Names(message, "troubles", "")
        .Concat(Names(message, "over", "-")));

    public static async Task<WebhookSink> StartAsync()
    {
        var sink = new WebhookSink();
        await sink._app.StartAsync();
        return sink;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static IEnumerable<string> Names(JsonElement message, string list, string mark) =>
        message.GetProperty(list).EnumerateArray()
            .Select(diagnostic => mark + diagnostic.GetProperty("name").GetString());
}
