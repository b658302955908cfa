using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>Delays the mock hub's responses, and makes all its downloads share one rate. Thread-safe.</summary>
internal sealed class ThrottledHub(IReadOnlyList<HubRepository> models, double bytesPerSecond, TimeSpan latency)
{
    private const int ChunkBytes = 256 << 10;

    // Timers fire late, so the link may catch up by this much.
    private static readonly TimeSpan _burst = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private TimeSpan _busyUntil;
    private long _sentBytes;

    /// <summary>The bytes of files that have passed the link.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <summary>The handler for <see cref="HubUnderTest.Misbehave"/>.</summary>
    public async Task<bool> HandleAsync(HubRequest request)
    {
        var http = request.Context.Request;
        // The mock lists two files per page, where Hugging Face lists a thousand.
        if (!http.Query.ContainsKey("cursor")) await Pause.WhileMeasuringAsync(latency);
        if (HttpMethods.IsHead(http.Method))
        {
            // hf needs the commit, and an ETag that is unique to the file.
            var model = models.First(one => http.Path.StartsWithSegments($"/{one.Name}", StringComparison.Ordinal));
            request.SetSuccessHeaders();
            request.Response.Headers["X-Repo-Commit"] = model.Commit;
            request.Response.Headers.ETag =
                $"\"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(http.Path)))}\"";
            return true;
        }
        if (request.Area != "signed") return false;

        request.SetSuccessHeaders();
        for (var (at, end) = (request.First, request.Last + 1); at < end; at += ChunkBytes)
        {
            var chunk = request.Content.AsMemory(at, Math.Min(ChunkBytes, end - at));
            await Pause.WhileMeasuringAsync(Reserve(chunk.Length));
            Interlocked.Add(ref _sentBytes, chunk.Length);
            await request.Response.Body.WriteAsync(chunk, request.Context.RequestAborted);
        }
        return true;
    }

    /// <summary>Queues bytes on the link, and returns the time until they have passed it.</summary>
    private TimeSpan Reserve(int bytes)
    {
        lock (_lock)
        {
            var now = _clock.Elapsed;
            if (_busyUntil < now - _burst) _busyUntil = now - _burst;
            _busyUntil += TimeSpan.FromSeconds(bytes / bytesPerSecond);
            // Like TCP, a small file does not wait for the other connections' chunks.
            return _busyUntil > now && bytes >= ChunkBytes / 16 ? _busyUntil - now : TimeSpan.Zero;
        }
    }
}
