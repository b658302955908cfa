using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// A reverse proxy between the torrent engines and the download origins, on loopback behind an unguessable path. An
/// engine would follow any redirect and take any error status for a missing file. The proxy therefore passes on
/// neither: it sends exactly the requested range, or drops the connection so that the engine retries.
/// </summary>
public sealed class WebSeedProxyServer(OriginRegistry origins) : KestrelHostedService("web-seed"), IHostedService
{
    private const string Root = "/ws/";

    private readonly AsyncLock _starting = new();

    /// <summary>The IPv4 loopback address to listen on.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    // The daemon starts this server on first use, because Kestrel wakes a thread every second.
    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxRequestBodySize = 0;
        kestrel.Limits.MaxConcurrentConnections = FileDescriptorBudget.Current.WebSeedConnections;
        kestrel.Listen(Address, 0);
    }

    /// <inheritdoc/>
    protected override void Map(WebApplication app) => app.Run(HandleAsync);

    internal Uri GetUrl(string token) => new($"http://{Address}:{Port}{Root}{token}/");

    /// <summary>Starts the server unless it is running. Call before <see cref="GetUrl"/>.</summary>
    /// <exception cref="IOException">No port can be opened now.</exception>
    internal async Task EnsureStartedAsync()
    {
        using var locked = await _starting.EnterAsync(CancellationToken.None);
        try
        {
            if (Port == 0) await StartAsync(CancellationToken.None);
        }
        catch (DaemonSetupException e)
        {
            await DisposeAsync();
            throw new IOException(e.Message, e);
        }
    }

    private async Task HandleAsync(HttpContext context)
    {
        if (!HttpMethods.IsGet(context.Request.Method) || FindFile(context) is not var (model, file))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        var bytes = model.Served[file].Bytes;
        var header = context.Request.Headers.Range.ToString();
        if (ByteRange.Parse(header, bytes) is not { } range)
        {
            context.Response.StatusCode = StatusCodes.Status416RangeNotSatisfiable;
            context.Response.Headers.ContentRange = FormattableString.Invariant($"bytes */{bytes}");
            return;
        }
        var isWholeFile = header.Length == 0;
        context.Response.StatusCode = isWholeFile ? StatusCodes.Status200OK : StatusCodes.Status206PartialContent;
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = range.Length;
        if (!isWholeFile) context.Response.Headers.ContentRange = range.ToContentRange(bytes);
        try
        {
            var done = await origins.Relay.RunAsync(
                model, file, range,
                async (data, cancellation) => await context.Response.Body.WriteAsync(data, cancellation),
                context.RequestAborted);
            if (!done) context.Abort();
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The engine has enough data, or has detached the origin.
        }
    }

    /// <summary>Finds the model and file from the raw request target, so an escaped slash is not a separator.</summary>
    private (ModelOriginState Model, int File)? FindFile(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!target.StartsWith(Root, StringComparison.Ordinal) || target.Contains('?')) return null;
        var parts = target[Root.Length..].Split('/', 2);
        if (parts.Length < 2 || origins.FindByToken(parts[0]) is not { } model) return null;
        var path = string.Join('/', parts[1].Split('/').Select(Uri.UnescapeDataString));
        var file = model.Served.Find(path);
        return file < 0 ? null : (model, file);
    }
}
