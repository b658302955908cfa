using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A response from the upstream server in <c>hub.fallback</c>, after any same-server redirects.</summary>
/// <param name="Message">The last response.</param>
/// <param name="Commit">The last X-Repo-Commit header on the way; null if there was none.</param>
/// <param name="Location">The target of a redirect to another server, such as a CDN; null if there is none.</param>
internal sealed record ProxiedHubResponse(HttpResponseMessage Message, string? Commit, Uri? Location);

/// <summary>A request about a catalogued model, to forward to <c>hub.fallback</c>. <c>Parts</c> is its path.</summary>
internal sealed record ProxiedHubRequest(string[] Parts)
{
    /// <summary>Path segments of a URL to request first, to check that the client has access; null to skip.</summary>
    public string[]? AccessCheck { get; init; }

    /// <summary>
    /// A function that edits the upstream server's file listing, or returns null to reject it. Not set for requests
    /// other than file listings.
    /// </summary>
    public Func<JsonArray, JsonArray?>? EditListing { get; init; }

    /// <summary>Whether an upstream "file not found" response is passed on to the client.</summary>
    public bool MayBeAbsent { get; init; }

    /// <summary>
    /// The commit id that this node generated for a revision whose Git commit is unknown. It replaces the upstream
    /// server's X-Repo-Commit header; null keeps that header.
    /// </summary>
    public string? OwnCommit { get; init; }

    /// <summary>Whether the listing is this node's own, which takes only the upstream server's first page.</summary>
    public bool IsOwnListing => OwnCommit is not null && EditListing is not null;
}

/// <summary>
/// Proxies read requests to the Hugging Face-compatible server in <c>hub.fallback</c>, with only the client's
/// credentials, and stores nothing. Redirecting would not work: clients would expect the file's metadata in the
/// redirect's own headers, and would not send their token to the other host. Thread-safe.
/// </summary>
public sealed class HubFallbackProxy(LiveSettings settings, DaemonOptions options, Clock clock) : IDisposable
{
    /// <summary>Advice for a client whose request was not forwarded because <c>hub.fallback</c> is not set.</summary>
    internal static string Remedy => $"to get it from Hugging Face, run {SetCommand} on the node";

    private static string SetCommand => $"`{Setting.ConfigCommand} set hub.fallback https://huggingface.co`";

    private const int MaxBodyBytes = 4 << 20;
    private const long SkipAfterTimeoutMs = 30_000;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    // Clients wait 10 s for metadata, and must receive this node's own response by then.
    private static readonly TimeSpan _optionalTimeout = TimeSpan.FromSeconds(7);

    private static readonly string[] _requestHeaders =
        ["Accept", "Authorization", "If-None-Match", "If-Range", "Range", "User-Agent", "Via"];

    private readonly string _via = $"1.1 weightswarm-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";
    private readonly ConcurrentDictionary<Uri, Lazy<RestrictedHttpClient>> _clients = new();
    private volatile OriginServerBackoff? _skip;

    /// <summary>
    /// A pause in optional requests to the <c>hub.fallback</c> server, after one of them timed out. Reloading the
    /// settings ends the pause.
    /// </summary>
    private sealed record OriginServerBackoff(NodeSettings Settings, long UntilMs);

    internal bool IsEnabled => Hub is not null;

    /// <summary>Whether to ignore the setting and forward nothing.</summary>
    internal bool IsForbidden { get; init; }

    private Uri? Hub => IsForbidden ? null : settings.Latest.GetAll<Uri>(SettingTable.HubFallback).FirstOrDefault();

    /// <summary>Rejects forwarding loops, and buffers a POST body so that it can be both read and forwarded.</summary>
    /// <exception cref="ModelEndpointException">The request has looped back, or its body is too large.</exception>
    internal async Task PrepareAsync(HttpContext context)
    {
        var request = context.Request;
        if (request.Headers.Via.ToString().Contains(_via, StringComparison.Ordinal)) throw CreateLoopError();
        if (!HttpMethods.IsPost(request.Method)) return;
        var (body, buffer) = (new MemoryStream(), new byte[16 << 10]);
        while (await request.Body.ReadAsync(buffer, context.RequestAborted) is var read and > 0)
        {
            if (body.Length + read > MaxBodyBytes)
                throw new ModelEndpointException(
                    StatusCodes.Status413PayloadTooLarge, "",
                    $"the request is larger than {ByteSize.Format(MaxBodyBytes)}; ask for fewer paths at a time");
            body.Write(buffer, 0, read);
        }
        body.Position = 0;
        request.Body = body;
    }

    /// <summary>Forwards a request and relays any response. Returns false if it may not be forwarded.</summary>
    /// <exception cref="ModelEndpointException">The upstream server is unreachable.</exception>
    internal async Task<bool> ForwardAsync(HttpContext context)
    {
        var parts = HubRequestPath.GetSegments(context.Request);
        if (FindHub(context, parts) is not { } hub) return false;
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.RequestAborted);
        ProxiedHubResponse response;
        try
        {
            response = await SendAsync(context, hub, parts, context.Request.QueryString, linked.Token);
        }
        catch (Exception e) when (IsHubFailure(e, context))
        {
            throw new ModelEndpointException(
                StatusCodes.Status502BadGateway, "",
                $"'{string.Join('/', parts)}' is not in the catalogue, and the request to {hub} (hub.fallback) failed: "
                    + $"{(e is OperationCanceledException ? "it timed out" : e.Message)}; try again later");
        }
        using var message = response.Message;
        HubResponseRelay.WriteHeaders(context, response);
        await HubResponseRelay.WriteBodyAsync(context, message, clock.Time);
        return true;
    }

    /// <summary>
    /// Forwards a request about a model in the catalogue to the <c>hub.fallback</c> server. If that server fails or
    /// denies access, returns false without writing a response, so that this node can still serve the model itself.
    /// </summary>
    internal async Task<bool> TryForwardAsync(HttpContext context, ProxiedHubRequest request)
    {
        var current = settings.Latest;
        if (FindHub(context, request.Parts) is not { } hub
            || (_skip is { } skip && skip.Settings == current && clock.Now.MonotonicMs < skip.UntilMs))
            return false;
        using var timeout = new CancellationTokenSource(_optionalTimeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.RequestAborted);
        ProxiedHubResponse? response = null;
        try
        {
            JsonArray? listing = null;
            try
            {
                if (await IsDeniedAsync(context, hub, request.AccessCheck, linked.Token)) return false;
                var query = !request.IsOwnListing ? context.Request.QueryString
                    : QueryString.Create(context.Request.Query.Where(pair => pair.Key != FileListCursor.Parameter));
                response = await SendAsync(context, hub, request.Parts, query, linked.Token);
                if (!IsUsable(response.Message, request.MayBeAbsent)) return false;
                if (request.EditListing is { } edit && response.Message.StatusCode != HttpStatusCode.NotFound)
                {
                    listing = await HubResponseRelay.ReadListingAsync(response.Message, linked.Token)
                        is { } original ? edit(original) : null;
                    if (listing is null) return false;
                }
            }
            catch (Exception e) when (e is ModelEndpointException || IsHubFailure(e, context))
            {
                // Loading a model asks for many optional files, which must not each wait for a silent server.
                if (timeout.IsCancellationRequested) _skip = new(current, clock.Now.MonotonicMs + SkipAfterTimeoutMs);
                return false;
            }
            HubResponseRelay.WriteHeaders(context, response);
            if (request.OwnCommit is { } own) context.Response.Headers["X-Repo-Commit"] = own;
            // Each further page would repeat this node's files.
            if (request.IsOwnListing) context.Response.Headers.Remove("Link");
            if (listing is null) await HubResponseRelay.WriteBodyAsync(context, response.Message, clock.Time);
            else await HubResponseWriter.WriteJsonAsync(context, json => listing.WriteTo(json));
            return true;
        }
        finally
        {
            response?.Message.Dispose();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var client in _clients.Values) client.Value.Dispose();
    }

    // A browser would run the upstream content with the origin of this node's dashboard.
    private Uri? FindHub(HttpContext context, string[] parts) =>
        ProxiedHubRoutes.IsForwardable(parts) && !CrossSiteRequestDetector.IsBrowser(context.Request)
            ? Hub : null;

    private static bool IsUsable(HttpResponseMessage response, bool mayBeAbsent) =>
        (int)response.StatusCode is < 400 or 416
        || (mayBeAbsent && response.StatusCode == HttpStatusCode.NotFound
            && HubResponseRelay.GetHeader(response, "X-Error-Code") == "EntryNotFound");

    private static bool IsHubFailure(Exception e, HttpContext context) =>
        e is HttpRequestException or IOException or UriFormatException
        || (e is OperationCanceledException && !context.RequestAborted.IsCancellationRequested);

    // Mirrors often lack the route, so only an explicit refusal counts.
    private async Task<bool> IsDeniedAsync(
        HttpContext context, Uri hub, string[]? check, CancellationToken cancellation)
    {
        if (check is null) return false;
        using var response = (await SendAsync(context, hub, check, default, cancellation, isCheck: true)).Message;
        return response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
    }

    /// <summary>Sends a request to the <c>hub.fallback</c> server, following only same-server redirects.</summary>
    private async Task<ProxiedHubResponse> SendAsync(
        HttpContext context, Uri hub, string[] parts, QueryString query, CancellationToken cancellation,
        bool isCheck = false)
    {
        var http = _clients.GetOrAdd(
            hub, root => new(() => HubClient.CreateHttpClient(new HubServerUrl(root), options))).Value;
        var url = ProxiedHubRoutes.GetUrl(hub, parts, query.ToUriComponent());
        string? commit = null;
        for (var hops = 0; hops <= HttpRedirectPolicy.MaxHops; hops++)
        {
            using var request = CreateRequest(context.Request, url, isCheck);
            var response = await http.SendAsync(request, cancellation);
            commit = HubResponseRelay.GetHeader(response, "X-Repo-Commit") ?? commit;
            if (HttpRedirectPolicy.GetLocation(response) is not { } location) return new(response, commit, null);
            var next = HttpRedirectPolicy.GetTarget(url, location, out var fault);
            var isLoop = next is not null && IsThisServer(next, context);
            if (next is not null && !isLoop
                && next.GetLeftPart(UriPartial.Authority) != hub.GetLeftPart(UriPartial.Authority))
                return new(response, commit, next);
            response.Dispose();
            if (isLoop) throw CreateLoopError();
            url = next ?? throw new HttpRequestException(fault);
        }
        throw new HttpRequestException("too many redirects");
    }

    private HttpRequestMessage CreateRequest(HttpRequest original, Uri url, bool isCheck)
    {
        var request = new HttpRequestMessage(isCheck ? HttpMethod.Get : new HttpMethod(original.Method), url);
        foreach (var name in _requestHeaders)
            if (original.Headers[name] is { Count: > 0 } values)
                request.Headers.TryAddWithoutValidation(name, HubResponseWriter.ToHeaderValue($"{values}"));
        request.Headers.TryAddWithoutValidation("Via", _via);
        if (isCheck || original.Body is not MemoryStream body) return request;
        request.Content = new ByteArrayContent(body.ToArray());
        request.Content.Headers.TryAddWithoutValidation("Content-Type", original.ContentType);
        return request;
    }

    private static bool IsThisServer(Uri url, HttpContext context) => url.Port == context.Connection.LocalPort
        && (url.IsLoopback || url.Host.Equals(context.Request.Host.Host, StringComparison.OrdinalIgnoreCase));

    private static ModelEndpointException CreateLoopError() => new(
        StatusCodes.Status508LoopDetected, "",
        $"hub.fallback leads back to this node; name another server: {SetCommand}");
}
