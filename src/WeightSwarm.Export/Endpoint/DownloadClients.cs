using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>The ways in which download programs react to a delay; see docs/internals/traffic.md.</summary>
internal static class DownloadClients
{
    // The first stays below hf's timeout of 10 s even after a reader's last wait, and the second below nginx's 60 s.
    private const long ShortWaitMs = 6_000, LongWaitMs = 50_000;

    /// <summary>Returns how long a request may wait for its first byte before the client is told to retry.</summary>
    public static long GetFirstByteTimeoutMs(HttpRequest request, bool isFetching)
    {
        if (IsPython(request)) return ShortWaitMs;
        var ignoresRetryAfter = HasAgent(request, "llama", "Mozilla");
        return isFetching || ignoresRetryAfter ? LongWaitMs : ShortWaitMs;
    }

    /// <summary>Whether a request can be held for minutes. Python clients and reverse proxies would time out.</summary>
    public static bool CanBeHeld(HttpRequest request) =>
        !IsPython(request) && !request.Headers.ContainsKey("X-Forwarded-For");

    /// <summary>
    /// Returns the range that libtorrent asks of a web seed; null for any other request. libtorrent names itself only
    /// in the first request of a connection.
    /// </summary>
    public static ByteRange? FindLibtorrentRange(HttpRequest request)
    {
        if (!HttpMethods.IsGet(request.Method) || !request.Path.StartsWithSegments("/seed")) return null;
        if (request.Headers.UserAgent.Count > 0 && !HasAgent(request, "libtorrent", "qBittorrent", "Deluge"))
            return null;
        var ranges = request.GetTypedHeaders().Range?.Ranges.ToList();
        return ranges is [{ From: { } first, To: { } last and < long.MaxValue }] ? new ByteRange(first, last) : null;
    }

    private static bool IsPython(HttpRequest request) => HasAgent(request, "python", "hf_hub");

    private static bool HasAgent(HttpRequest request, params string[] names) =>
        names.Any(name => request.Headers.UserAgent.ToString().Contains(name, StringComparison.OrdinalIgnoreCase));
}
