using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>
/// HTTP client for the model API of Hugging Face or a compatible server. Retries when the server is busy or failing,
/// honouring Retry-After, and throws with the reason when it rejects a request. The access token is sent only to that
/// server, never to a redirect target on another one.
/// </summary>
internal sealed class HuggingFaceClient : IDisposable
{
    private const int MaxBytes = 64 << 20;
    private const long MaxWaitMs = 60_000;

    private readonly OriginHttpClient _http;
    private readonly HuggingFaceModelReference _target;
    private readonly string _token;
    private readonly Func<Timings> _timings;
    private readonly Clock _clock;

    public HuggingFaceClient(
        HuggingFaceModelReference target, string token, DaemonOptions options, Func<Timings> timings, Clock clock)
        : this(target, token, GetAddressRule(target.Hub, options), new BoundConnector(options), timings, clock)
    {
    }

    /// <summary>
    /// Creates a client for a server that the node's owner did not choose, restricted to the IP addresses that
    /// <paramref name="rule"/> allows.
    /// </summary>
    public HuggingFaceClient(
        HuggingFaceModelReference target, string token, OriginAddressPolicy rule, BoundConnector connector,
        Func<Timings> timings, Clock clock)
    {
        (_target, _token, _timings, _clock) = (target, token, timings, clock);
        _http = new OriginHttpClient(() => rule, connector);
    }

    /// <summary>Number of attempts before the server is considered unreachable.</summary>
    public int MaxAttempts { get; init; } = 5;

    /// <summary>
    /// Creates the HTTP client for a model server and its redirect targets. A server chosen by the node's owner may be
    /// at any address the daemon can use; Hugging Face is restricted to public addresses.
    /// </summary>
    public static OriginHttpClient CreateHttpClient(HuggingFaceServer hub, DaemonOptions options)
    {
        var rule = GetAddressRule(hub, options);
        return new OriginHttpClient(() => rule, new BoundConnector(options));
    }

    /// <summary>Resolves a model server's host to its allowed addresses, for callers that connect directly.</summary>
    /// <exception cref="OriginAddressException">The host resolves only to disallowed addresses.</exception>
    /// <exception cref="SocketException">The host name does not resolve.</exception>
    public static Task<IPAddress[]> ResolveAddressesAsync(
        HuggingFaceServer hub, DaemonOptions options, CancellationToken cancellation) =>
        OriginHttpClient.ResolveAllowedAsync(
            hub.Root.DnsSafeHost, GetAddressRule(hub, options), new BoundConnector(options), cancellation);

    private static OriginAddressPolicy GetAddressRule(HuggingFaceServer hub, DaemonOptions options)
    {
        var (allowsRemote, isCustomHub) = (!options.IsLoopbackOnly, hub != HuggingFaceServer.Public);
        return new OriginAddressPolicy(allowsRemote, isCustomHub && allowsRemote, isCustomHub);
    }

    /// <summary>Gets a JSON document and the URL of the next page, if any.</summary>
    /// <exception cref="ControlException">The hub rejected the request or is currently unreachable.</exception>
    public Task<(JsonDocument Json, Uri? Next)> GetJsonAsync(Uri url, CancellationToken cancellation) =>
        RequestAsync(url, HuggingFaceJsonParser.Parse, cancellation);

    public async Task<ReadOnlyMemory<byte>> GetBytesAsync(Uri url, CancellationToken cancellation) =>
        (await RequestAsync(url, body => body, cancellation)).Answer;

    private async Task<(T Answer, Uri? Next)> RequestAsync<T>(
        Uri url, Func<ReadOnlyMemory<byte>, T> read, CancellationToken cancellation)
    {
        for (var attempt = 0; ; attempt++)
        {
            var diagnostic = new DownloadOriginError(DownloadOriginErrorKind.Stalled, "the server is not responding");
            try
            {
                using var timeout = new CancellationTokenSource(
                    TimeSpan.FromMilliseconds(_timings().OriginStallMs), _clock.Time);
                using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
                using var response = await GetWithRedirectsAsync(url, linked.Token);
                if (HuggingFaceErrors.FromResponse(response, _target, _token.Length > 0) is { } error) throw error;
                if (response.IsSuccessStatusCode)
                    return (read(await ReadAsync(response, linked.Token)), GetNextPageUrl(response, url));
                diagnostic = HttpRangeResponseValidator.ClassifyStatus(response, _clock.Time.GetUtcNow());
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Timed out.
            }
            catch (OriginAddressException e)
            {
                throw new ControlException(ControlExit.Refused, "address-refused", e.Message);
            }
            catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
            {
                diagnostic = new DownloadOriginError(DownloadOriginErrorKind.Failing, e.Message);
            }
            var wait = OriginCircuitBreaker.ComputeBackoffMs(diagnostic, attempt, _timings()) +
                RandomNumberGenerator.GetInt32(100);
            if (attempt + 1 >= MaxAttempts || wait > MaxWaitMs) throw Unreachable(diagnostic);
            await Task.Delay(TimeSpan.FromMilliseconds(wait), _clock.Time, cancellation);
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> GetWithRedirectsAsync(Uri url, CancellationToken cancellation)
    {
        for (var hops = 0; ; hops++)
        {
            var token = url.GetLeftPart(UriPartial.Authority) == _target.Hub.Server ? _token : "";
            var response = await _http.GetAsync(url, range: null, token, cancellation);
            if (HttpRedirectPolicy.GetLocation(response) is not { } location) return response;
            response.Dispose();
            var next = HttpRedirectPolicy.GetTarget(url, location, out var fault);
            if (next is null || hops == HttpRedirectPolicy.MaxHops)
                throw new HttpRequestException(next is null ? fault : "too many redirects");
            url = next;
        }
    }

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

    /// <summary>Reads the next page's URL from the Link header (RFC 8288). It must be on the same server.</summary>
    internal static Uri? GetNextPageUrl(HttpResponseMessage response, Uri url)
    {
        if (!response.Headers.TryGetValues("Link", out var links)) return null;
        foreach (var link in links.SelectMany(value => value.Split(',')))
        {
            var open = link.IndexOf('<', StringComparison.Ordinal);
            var close = link.IndexOf('>', StringComparison.Ordinal);
            if (open < 0 || close < open || !link[close..].Contains("rel=\"next\"", StringComparison.Ordinal)) continue;
            if (HttpRedirectPolicy.Resolve(url, link[(open + 1)..close]) is { } next &&
                next.GetLeftPart(UriPartial.Authority) == url.GetLeftPart(UriPartial.Authority)) return next;
            throw new JsonException("the next page of the list is on another server");
        }
        return null;
    }

    private ControlException Unreachable(DownloadOriginError diagnostic) => new(
        ControlExit.Incomplete, "hub-unreachable",
        $"could not get {_target.Model} from {_target.Hub}: {diagnostic.Detail}"
            + (diagnostic.RetryAfterMs > 0
                ? $", and the server asks clients to wait {(diagnostic.RetryAfterMs + 999) / 1000} s"
                : "")
            + "; try again later");
}
