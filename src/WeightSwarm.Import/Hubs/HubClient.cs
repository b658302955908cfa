using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// HTTP client for the model API of Hugging Face or a compatible server. Retries when the server is busy or failing,
/// honouring Retry-After, and throws with the reason when it rejects a request. The access token is sent only to that
/// server, never to a redirect target on another one. If the server rejects the token, the client continues without it.
/// </summary>
public sealed class HubClient(
    HubModelReference target, string accessToken, RestrictedHttpClient http, Func<TimingProfile> timings,
    Clock clock) : IDisposable
{
    private const int MaxBytes = 64 << 20;
    private const long MaxWaitMs = 60_000, RateLimitWindowMs = 5 * 60_000;

    private LocalRepositoryFiles? _stored;

    private enum RequestKind
    {
        Api,
        File,
        AccessCheck,
    }

    /// <summary>Creates a client for one repository. The token may be empty.</summary>
    public HubClient(
        HubModelReference target, string token, DaemonOptions options, Func<TimingProfile> timings, Clock clock)
        : this(target, token, CreateHttpClient(target.Hub, options), timings, clock) { }

    /// <summary>Number of attempts before the server is considered unreachable.</summary>
    internal int MaxAttempts { get; init; } = 5;

    /// <summary>
    /// A callback that waits for the given time when the server rate-limits a request. The request is then repeated
    /// without counting as an attempt. If null, a rate limit is treated like any other failure.
    /// </summary>
    internal Func<TimeSpan, CancellationToken, Task>? WaitForRateLimit { get; init; }

    /// <summary>Receives the rate limit that each response reports.</summary>
    internal HubQuota? Quota { get; init; }

    /// <summary>The files that need not be requested.</summary>
    internal LocalHubFiles? LocalFiles { get; init; }

    /// <summary>Limits the larger files that are read for inspection, since the download reuses them.</summary>
    internal Func<int, CancellationToken, Task>? OnInspected { get; init; }

    /// <summary>Awaited before each attempt, outside its timeout.</summary>
    internal Func<CancellationToken, Task>? Pace { get; init; }

    /// <summary>Whether there is a token that the server must ask for, and it has not done so yet.</summary>
    internal bool IsTokenWithheld { get; private set; } = target.MustAskForToken && accessToken.Length > 0;

    /// <summary>Whether the server has rejected the access token, so that requests are now anonymous.</summary>
    internal bool IsTokenRejected { get; private set; }

    /// <summary>The reason that the server gave for rejecting the access token; empty if there is none.</summary>
    internal string TokenRejectionReason { get; private set; } = "";

    /// <summary>Creates an HTTP client that connects through <see cref="CreateRouter"/>.</summary>
    public static RestrictedHttpClient CreateHttpClient(HubServerUrl hub, DaemonOptions options) =>
        new(CreateRouter(hub, options));

    /// <summary>
    /// Creates the HTTP connector for a model server that the owner chose. It uses the owner's proxy. Hugging Face is
    /// restricted to public addresses; another server may be at any address that the daemon can use.
    /// </summary>
    internal static OutboundHttpConnector CreateRouter(HubServerUrl hub, DaemonOptions options)
    {
        var (allowsRemote, isCustomHub) = (!options.IsLoopbackOnly, hub != HubServerUrl.Public);
        var rule = new OutboundAddressPolicy(allowsRemote, isCustomHub && allowsRemote, isCustomHub)
        {
            VpnPlaceholders = allowsRemote,
        };
        return new OutboundHttpConnector(() => rule, new InterfaceBoundConnector(options), options.Proxies);
    }

    /// <summary>Gets a JSON document and the URL of the next page, if any.</summary>
    /// <exception cref="CommandException">The hub rejected the request or is currently unreachable.</exception>
    internal Task<(JsonDocument Json, Uri? Next)> GetJsonAsync(Uri url, CancellationToken cancellation) => RequestAsync(
        url, RequestKind.Api,
        async (response, ended) =>
            (HubJsonParser.Parse(await ReadAsync(response, ended)), GetNextPageUrl(response, url)),
        cancellation);

    internal Task<ReadOnlyMemory<byte>> GetBytesAsync(Uri url, CancellationToken cancellation) =>
        RequestAsync(url, RequestKind.Api, ReadAsync, cancellation);

    /// <summary>Gets a small file for inspection, from this node if it has it, and keeps it for the download.</summary>
    /// <exception cref="CommandException">The hub rejected the request or is currently unreachable.</exception>
    internal async Task<ReadOnlyMemory<byte>> ReadFileAsync(
        OriginUrl origin, HubFile file, CancellationToken cancellation)
    {
        var url = origin.GetFileUrl(file.Path);
        var whole = await FindLocalFileAsync(file, cancellation);
        if (whole is null && OnInspected is not null && file.Bytes is > AttachedFileGate.SmallFileBytes and <= MaxBytes)
            whole = await GetFileAsync(url, (int)file.Bytes, OnInspected, cancellation);
        var bytes = whole ?? await RequestAsync(url, RequestKind.File, ReadAsync, cancellation);
        LocalFiles?.Remember(target.Model, file, bytes.Span);
        return bytes;
    }

    /// <summary>Returns a small file's verified content if this node has it, and otherwise null.</summary>
    internal async Task<byte[]?> FindLocalFileAsync(HubFile file, CancellationToken cancellation)
    {
        if (LocalFiles is null) return null;
        if (LocalFiles.FindRecent(target.Model, file) is { } recent) return recent;
        var stored = _stored ??= await LocalFiles.OpenAsync(target.Model, cancellation);
        return await stored.ReadAsync(file, cancellation);
    }

    /// <summary>
    /// Downloads a file of a known size into memory, however long that takes while data arrives.
    /// <paramref name="onReceived"/> is awaited with the size of each block.
    /// </summary>
    /// <exception cref="CommandException">The hub rejected the request or is currently unreachable.</exception>
    internal Task<byte[]> GetFileAsync(
        Uri url, int bytes, Func<int, CancellationToken, Task> onReceived, CancellationToken cancellation) =>
        RequestAsync(url, RequestKind.File, async (response, _) =>
        {
            await using var body = await response.Content.ReadAsStreamAsync(cancellation);
            var content = new byte[bytes];
            for (var done = 0; done < bytes;)
            {
                using var timeout = new CancellationTokenSource(
                    TimeSpan.FromMilliseconds(timings().OriginStallMs), clock.Time);
                using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
                var read = await body.ReadAtLeastAsync(content.AsMemory(done), 1, true, linked.Token);
                await onReceived(read, cancellation);
                done += read;
            }
            return content;
        }, cancellation);

    /// <summary>
    /// Checks that the hub grants access to a gated model's file, by asking for its first byte. Neither a missing file
    /// nor an error from a storage server is a denial.
    /// </summary>
    /// <exception cref="CommandException">The hub denies access or is currently unreachable.</exception>
    internal Task CheckAccessAsync(Uri url, CancellationToken cancellation) =>
        RequestAsync(url, RequestKind.AccessCheck, (_, _) => Task.FromResult(true), cancellation);

    private async Task<T> RequestAsync<T>(
        Uri url, RequestKind kind, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        for (var (failures, rateLimits) = (0, 0); ;)
        {
            if (Pace is not null) await Pace(cancellation);
            var (answer, error) = await TryRequestAsync(url, kind, read, cancellation);
            if (error is null) return answer!;
            if (WaitForRateLimit is not null
                && (error.Kind == OriginErrorKind.Busy || error.RetryAfterMs > MaxWaitMs))
            {
                var waitMs = OriginCircuitBreaker.ComputeBackoffMs(
                    error, rateLimits++, timings() with { MaxOriginRetryMs = RateLimitWindowMs });
                await WaitForRateLimit(TimeSpan.FromMilliseconds(waitMs), cancellation);
                continue;
            }
            var backoffMs = OriginCircuitBreaker.ComputeBackoffMs(error, failures++, timings()) +
                RandomNumberGenerator.GetInt32(100);
            if (failures >= MaxAttempts || backoffMs > MaxWaitMs) throw Unreachable(Describe(error, url));
            await Task.Delay(TimeSpan.FromMilliseconds(backoffMs), clock.Time, cancellation);
        }
    }

    /// <summary>Sends a request once. A temporary failure is returned as an error; a permanent one is thrown.</summary>
    private async Task<(T? Answer, OriginError? Error)> TryRequestAsync<T>(
        Uri url, RequestKind kind, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        try
        {
            using var timeout = new CancellationTokenSource(
                TimeSpan.FromMilliseconds(timings().OriginStallMs), clock.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            ByteRange? range = kind == RequestKind.AccessCheck ? new ByteRange(0, 0) : null;
            var (received, finalUrl, isAnonymous) = await GetWithRedirectsAsync(url, range, linked.Token);
            using var response = received;
            if (response.IsSuccessStatusCode) return (await read(response, linked.Token), null);
            var now = clock.Time.GetUtcNow();
            var error = HttpRangeResponseValidator.ClassifyStatus(response, now) with
            {
                Reason = ServerReason.Read(response, accessToken),
            };
            var isStorageError =
                kind != RequestKind.Api && !error.IsGated && !HttpRedirectPolicy.IsSameServer(url, finalUrl);
            // By redirecting, the hub has granted access.
            if (isStorageError && kind == RequestKind.AccessCheck) return default;
            if (isStorageError)
                return (default, HttpRangeResponseValidator.ToStorageOutage(error, finalUrl, response, now));
            if (kind == RequestKind.AccessCheck && error.Kind == OriginErrorKind.Gone) return default;
            // The model is known to exist, so this status concerns only the token.
            if (kind == RequestKind.AccessCheck && isAnonymous && response.StatusCode == HttpStatusCode.Unauthorized)
                throw HubErrors.GatedWithRejectedToken(target, error.Reason);
            if (HubErrors.FromResponse(response, target, accessToken, isAnonymous) is { } refusal) throw refusal;
            return (default, error);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (default, new OriginError(OriginErrorKind.Stalled, "the server is not responding"));
        }
        catch (ForbiddenAddressException e)
        {
            throw new CommandException(ErrorCode.AddressRefused, e.Message);
        }
        catch (ConnectionSetupException e)
        {
            throw Unreachable(e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            return (default, new OriginError(OriginErrorKind.Failing, e.Message)
            {
                IsConnectFailure = e.GetBaseException() is SocketException,
            });
        }
    }

    /// <inheritdoc/>
    public void Dispose() => http.Dispose();

    /// <summary>
    /// Returns the final response, its URL, and whether it is anonymous because the token was rejected.
    /// </summary>
    private async Task<(HttpResponseMessage Response, Uri Url, bool IsAnonymous)> GetWithRedirectsAsync(
        Uri url, ByteRange? range, CancellationToken cancellation)
    {
        var isAnonymous = IsTokenRejected;
        for (var hops = 0; ; hops++)
        {
            var token = !isAnonymous && url.GetLeftPart(UriPartial.Authority) == target.Hub.Server ? accessToken : "";
            var response = await http.GetAsync(url, range, IsTokenWithheld ? "" : token, cancellation);
            if (token.Length > 0 && IsTokenWithheld && AsksForToken(response))
            {
                response.Dispose();
                IsTokenWithheld = false;
                response = await http.GetAsync(url, range, token, cancellation);
            }
            if (token.Length > 0 && response.StatusCode == HttpStatusCode.Unauthorized)
            {
                using var rejection = response;
                TokenRejectionReason = ServerReason.Read(rejection, accessToken);
                (response, isAnonymous) = (await http.GetAsync(url, range, token: "", cancellation), true);
                ServerReason.CopyTokenRejection(rejection, response);
            }
            Quota?.Observe(response.Headers);
            if (HttpRedirectPolicy.GetLocation(response) is not { } location)
            {
                // Some hubs return 401 for anything that does not exist, so only a success proves the token wrong.
                if (isAnonymous && response.IsSuccessStatusCode) IsTokenRejected = true;
                return (response, url, isAnonymous);
            }
            response.Dispose();
            var next = HttpRedirectPolicy.GetTarget(url, location, out var fault);
            if (next is null || hops == HttpRedirectPolicy.MaxHops)
                throw new HttpRequestException(next is null ? fault : "too many redirects");
            url = next;
        }
    }

    private static bool AsksForToken(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
        || HttpRangeResponseValidator.IsGated(response);

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(
        HttpResponseMessage response, CancellationToken cancellation)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        using var content = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (await body.ReadAsync(buffer, cancellation) is var read and > 0)
        {
            if (content.Length + read > MaxBytes)
                throw new JsonException($"the response is larger than {MaxBytes} bytes");
            content.Write(buffer, 0, read);
        }
        return content.ToArray();
    }

    /// <summary>Reads the next page's URL from the Link header (RFC 8288). It is always on the same server.</summary>
    internal static Uri? GetNextPageUrl(HttpResponseMessage response, Uri url)
    {
        if (!response.Headers.TryGetValues("Link", out var links)) return null;
        foreach (var link in links.SelectMany(value => value.Split(',')))
        {
            var open = link.IndexOf('<', StringComparison.Ordinal);
            var close = link.IndexOf('>', StringComparison.Ordinal);
            if (open < 0 || close < open || !link[close..].Contains("rel=\"next\"", StringComparison.Ordinal)) continue;
            var next = HttpRedirectPolicy.Resolve(url, link[(open + 1)..close])
                ?? throw new JsonException("the link to the next page of the list is invalid");
            var isSameServer = next.GetLeftPart(UriPartial.Authority) == url.GetLeftPart(UriPartial.Authority);
            if (isSameServer && !url.AbsolutePath.EndsWith(next.AbsolutePath, StringComparison.Ordinal)) return next;
            // A mirror may pass on its upstream's link, with another host or without the mirror's path prefix. The
            // query alone selects the page.
            return next.Query.Length > 0 && HttpRedirectPolicy.Resolve(url, next.Query) is { } own ? own
                : throw new JsonException("the link to the next page of the list has no usable query string");
        }
        return null;
    }

    private string Describe(OriginError error, Uri url)
    {
        var detail = error.DetailWithReason;
        if (error.RetryAfterMs > 0)
            return $"{detail}, and the server asks clients to wait {(error.RetryAfterMs + 999) / 1000} s; try " +
                "again later";
        if (url.IsLoopback || (!error.IsConnectFailure && error.Kind != OriginErrorKind.Stalled))
            return $"{detail}; try again later";
        return http.Router.SelectProxy(url) is { } proxy
            ? $"{detail}; check the proxy {proxy}, or add {url.Host} to NO_PROXY to connect without it"
            : $"{detail}; try again later, or set {url.Scheme.ToUpperInvariant()}_PROXY if this network " +
                "requires a proxy";
    }

    private CommandException Unreachable(string reason) => new(
        ErrorCode.HubUnreachable, $"could not get {target.Model} from {target.Hub}: {reason}");
}
