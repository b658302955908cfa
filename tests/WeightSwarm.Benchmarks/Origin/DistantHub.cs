using System.Buffers;
using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Origin;

/// <summary>The traffic statistics of a <see cref="DistantHub"/> and its CDN.</summary>
/// <param name="Requests">All requests, including redirects and the API.</param>
/// <param name="Bytes">The bytes of files.</param>
/// <param name="PeakRequests">The most requests that one address had open at once.</param>
/// <param name="FirstWeights">The <see cref="Stopwatch"/> timestamp of the CDN's first answer; null if none.</param>
internal sealed record HubTraffic(int Requests = 0, long Bytes = 0, int PeakRequests = 0, long? FirstWeights = null);

/// <summary>
/// A mock hub that redirects large files to a CDN at another address. Each answer takes a round trip, and a new
/// connection two more, as for TCP and TLS. Each connection has a limited rate. Files are streamed from disk.
/// </summary>
internal sealed class DistantHub(IReadOnlyList<HubRepository> models, TimeSpan roundTrip, double bytesPerSecond)
    : IAsyncDisposable
{
    private const int HubSite = 40, CdnSite = 41, Port = 8080, ChunkBytes = 256 << 10, HandshakeRoundTrips = 2;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _connections = [];
    private readonly Dictionary<IPAddress, int> _openRequests = [];
    private readonly List<HubUnderTest> _servers = [];
    private HubTraffic _traffic = new();

    /// <summary>The value for <c>--hub</c>.</summary>
    public static string Url => GetUrl(HubSite);

    public async Task StartAsync(ShapedInternet internet)
    {
        foreach (var site in new[] { HubSite, CdnSite })
        {
            var listener = NamespaceSocket.Create(internet.AddServer(site));
            listener.Bind(new IPEndPoint(IPAddress.Parse(ShapedInternet.GetServerAddress(site)), Port));
            var server = await HubUnderTest.StartAsync(listener, models.Select(model => model.WithoutContents()));
            (server.PageFiles, server.Misbehave) = (1000, HandleAsync);
            _servers.Add(server);
        }
    }

    /// <summary>Returns the traffic since the previous call.</summary>
    public HubTraffic TakeTraffic()
    {
        lock (_lock)
        {
            (var traffic, _traffic) = (_traffic, new HubTraffic());
            return traffic;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers) await server.DisposeAsync();
    }

    private static string GetUrl(int site) => $"http://{ShapedInternet.GetServerAddress(site)}:{Port}";

    private async Task<bool> HandleAsync(HubRequest request)
    {
        var (connection, http) = (request.Context.Connection, request.Context.Request);
        var client = connection.RemoteIpAddress!;
        bool isNewConnection, isOpen = true;
        lock (_lock)
        {
            isNewConnection = _connections.Add(connection.Id);
            var open = _openRequests[client] = _openRequests.GetValueOrDefault(client) + 1;
            _traffic = _traffic with
            {
                Requests = _traffic.Requests + 1,
                PeakRequests = Math.Max(_traffic.PeakRequests, open),
            };
        }
        void Close()
        {
            lock (_lock)
            {
                if (isOpen) _openRequests[client]--;
                isOpen = false;
            }
        }

        using var onAbort = request.Context.RequestAborted.Register(Close);
        try
        {
            await Pause.WhileMeasuringAsync(roundTrip * (isNewConnection ? 1 + HandshakeRoundTrips : 1));
            if (request.Area is not ("resolve" or "signed")) return false;
            var model = models.First(one => http.Path.Value!.Contains($"/{one.Name}/", StringComparison.Ordinal));
            if (request.Area == "signed") await SendAsync(request, model, Close);
            else if (!model.IsLarge(request.Path)) return false;
            else request.Response.Redirect($"{GetUrl(CdnSite)}/signed/{model.Name}/{request.Path}?X-Amz-Expires=3600");
            return true;
        }
        finally
        {
            Close();
        }
    }

    private async Task SendAsync(HubRequest request, HubRepository model, Action close)
    {
        using var file = File.OpenHandle(Path.Combine(model.Folder, request.Path));
        var (length, response) = (RandomAccess.GetLength(file), request.Response);
        var range = request.Context.Request.GetTypedHeaders().Range?.Ranges.Single();
        var (first, end) = (range?.From ?? 0, Math.Min(range?.To + 1 ?? length, length));
        if (range is not null)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {first}-{end - 1}/{length}";
        }
        (response.ContentLength, response.Headers.AcceptRanges) = (end - first, "bytes");
        if (HttpMethods.IsHead(request.Context.Request.Method)) return;

        var started = Stopwatch.GetTimestamp();
        long? weightsStarted = model.IsLarge(request.Path) ? started : null;
        using var buffer = MemoryPool<byte>.Shared.Rent(ChunkBytes);
        for (var at = first; at < end; at += ChunkBytes)
        {
            var chunk = buffer.Memory[..(int)Math.Min(ChunkBytes, end - at)];
            RandomAccess.Read(file, chunk.Span, at);
            var wait = TimeSpan.FromSeconds((at + chunk.Length - first) / bytesPerSecond)
                - Stopwatch.GetElapsedTime(started);
            if (wait > TimeSpan.Zero) await Pause.WhileMeasuringAsync(wait);
            // The client may send its next request before the last write returns here.
            if (at + chunk.Length == end) close();
            await response.Body.WriteAsync(chunk, request.Context.RequestAborted);
            lock (_lock)
                _traffic = _traffic with
                {
                    Bytes = _traffic.Bytes + chunk.Length,
                    FirstWeights = _traffic.FirstWeights ?? weightsStarted,
                };
        }
    }
}
