using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Forwards a response from the upstream Hugging Face server to an HTTP client whose request this node could not serve
/// itself.
/// </summary>
internal static class HubResponseRelay
{
    private const int BufferBytes = 128 << 10, MaxListingBytes = 16 << 20;

    private static readonly TimeSpan _stallTimeout = TimeSpan.FromSeconds(60);

    // Cookies and access-control headers are left out, because they would apply to this node's dashboard.
    private static readonly string[] _headers =
    [
        "Accept-Ranges", "Content-Disposition", "Content-Encoding", "Content-Range", "Content-Type", "ETag",
        "Last-Modified", "RateLimit", "RateLimit-Policy", "Retry-After", "X-Error-Code", "X-Error-Message",
        "X-HF-Warning", "X-Linked-ETag", "X-Linked-Size", "X-Repo-Commit", "X-Request-Id", "X-Xet-Hash",
        "X-Xet-Refresh-Route", "X-Xet-Access-Token", "X-Xet-Cas-Url", "X-Xet-Token-Expiration",
    ];

    public static string? GetHeader(HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values)
        || response.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? HubResponseWriter.ToHeaderValue(values.ToString()) : null;

    /// <summary>Copies the upstream Hugging Face server's status and headers to the client's response.</summary>
    public static void WriteHeaders(HttpContext context, ProxiedHubResponse hub)
    {
        context.Response.Clear();
        context.Response.StatusCode = (int)hub.Message.StatusCode;
        var headers = context.Response.Headers;
        foreach (var name in _headers)
            if (GetHeader(hub.Message, name) is { } value) headers[name] = value;
        if (hub.Commit is not null) headers["X-Repo-Commit"] = hub.Commit;
        if (hub.Location is not null)
            headers.Location = HubResponseWriter.ToHeaderValue(hub.Location.AbsoluteUri);
        if (GetHeader(hub.Message, "Link") is { } links) headers.Link = RewriteLinks(links, context.Request);
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy = "sandbox";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }

    /// <summary>Streams the upstream Hugging Face server's response body to the client.</summary>
    /// <exception cref="IOException">The upstream connection failed or stalled.</exception>
    public static async Task WriteBodyAsync(HttpContext context, HttpResponseMessage response, TimeProvider time)
    {
        if (response.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.ResetContent
            or HttpStatusCode.NotModified) return;
        context.Response.ContentLength = response.Content.Headers.ContentLength;
        if (HttpMethods.IsHead(context.Request.Method)) return;
        using var stall = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, context.RequestAborted);
        using var buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(linked.Token);
            while (true)
            {
                stall.CancelAfter(_stallTimeout);
                var read = await body.ReadAsync(buffer.Memory, linked.Token);
                stall.CancelAfter(Timeout.InfiniteTimeSpan);
                if (read == 0) return;
                await context.Response.Body.WriteAsync(buffer.Memory[..read], context.RequestAborted);
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            throw new IOException("the upstream Hugging Face server stopped sending data");
        }
    }

    /// <summary>
    /// Reads a Hugging Face file listing and removes its "xetHash" fields. With those, clients would download from
    /// Hugging Face's Xet storage, even files that this node can serve. Returns null if the body is not a listing.
    /// </summary>
    /// <exception cref="HttpRequestException">The body is too large or incomplete.</exception>
    public static async Task<JsonArray?> ReadListingAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        await response.Content.LoadIntoBufferAsync(MaxListingBytes, cancellation);
        try
        {
            var listing = JsonNode.Parse(await response.Content.ReadAsByteArrayAsync(cancellation)) as JsonArray;
            foreach (var item in listing?.OfType<JsonObject>() ?? []) item.Remove("xetHash");
            return listing;
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    // Clients send their token to the next page's URL, so it must stay on this node. Pages differ only in the query.
    private static string RewriteLinks(string links, HttpRequest request)
    {
        var own = $"{request.Scheme}://{request.Host.ToUriComponent()}";
        var path = ProxiedHubRoutes.FormatPath(HubRequestPath.GetSegments(request));
        return string.Join(", ", links.Split(',').Select(link =>
        {
            var open = link.IndexOf('<', StringComparison.Ordinal);
            var close = link.IndexOf('>', StringComparison.Ordinal);
            return open >= 0 && close > open && link[close..].Contains("next", StringComparison.Ordinal)
                && HttpRedirectPolicy.Resolve(new Uri(own), link[(open + 1)..close]) is { } next
                    ? $"<{own}/{path}{next.Query}>; rel=\"next\"" : link.Trim();
        }));
    }
}
