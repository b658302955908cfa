using System.Net.Http.Headers;
using System.Net.Sockets;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The HTTP client for download origins such as Hugging Face. Uses no cookies, proxy, automatic redirects or
/// decompression, and connects only to permitted IP addresses, checked after DNS resolution.
/// </summary>
internal sealed class OriginHttpClient : IDisposable
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(15),
        _idleTimeout = TimeSpan.FromSeconds(60);
    private readonly Func<OriginAddressPolicy> _rule;
    private readonly BoundConnector _connector;
    private readonly HttpMessageInvoker _http;

    /// <param name="rule">Evaluated for each connection.</param>
    /// <param name="connector">Opens the connections.</param>
    public OriginHttpClient(Func<OriginAddressPolicy> rule, BoundConnector connector)
    {
        (_rule, _connector) = (rule, connector);
        _http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            UseCookies = false,
            // A proxy would resolve names itself and bypass the address rule.
            UseProxy = false,
            Credentials = null,
            ActivityHeadersPropagator = null,
            ConnectTimeout = _connectTimeout,
            PooledConnectionIdleTimeout = _idleTimeout,
            MaxResponseHeadersLength = 32,
            // Do not drain unwanted response bodies.
            MaxResponseDrainSize = 0,
            ConnectCallback = ConnectAsync,
        });
    }

    /// <summary>
    /// Sends a GET request and returns as soon as the response headers arrive. A null range requests the whole
    /// resource, and an empty bearer token is not sent.
    /// </summary>
    /// <exception cref="HttpRequestException">No response was received.</exception>
    /// <exception cref="OriginAddressException">The host resolves only to disallowed addresses.</exception>
    public async Task<HttpResponseMessage> GetAsync(
        Uri url, ByteRange? range, string token, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (range is { } part) request.Headers.Range = new RangeHeaderValue(part.First, part.Last);
        if (token.Length > 0) request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        request.Headers.TryAddWithoutValidation("Accept-Encoding", "identity");
        request.Headers.TryAddWithoutValidation("User-Agent", $"WeightSwarm/{DaemonVersion.Text}");
        try
        {
            return await _http.SendAsync(request, cancellation);
        }
        catch (HttpRequestException e) when (e.InnerException is OriginAddressException refused)
        {
            throw refused;
        }
        catch (Exception e) when (e is not (HttpRequestException or IOException or OperationCanceledException
            or ObjectDisposedException))
        {
            // The handler throws other types for some URLs and responses, both of which are untrusted.
            throw new HttpRequestException($"the request failed: {e.Message}", e);
        }
    }

    public void Dispose() => _http.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var allowed = await ResolveAllowedAsync(host, _rule(), _connector, cancellation);
        return await _connector.ConnectAsync(allowed, port, cancellation);
    }

    /// <summary>Resolves a host name and returns its permitted IP addresses; throws if there are none.</summary>
    /// <exception cref="OriginAddressException">The rule allows none of the addresses.</exception>
    /// <exception cref="SocketException">The host name does not resolve.</exception>
    public static async Task<IPAddress[]> ResolveAllowedAsync(
        string host, OriginAddressPolicy rule, BoundConnector connector, CancellationToken cancellation)
    {
        var allowed = (await ResolveAsync(host, rule, connector, cancellation)).Where(rule.Allows).ToArray();
        return allowed.Length > 0 ? allowed : throw new OriginAddressException(
            $"{host} is not a server on the internet, and this daemon does not fetch from such hosts" +
            (rule.Public ? " unless it is started with --local-origins" : ": it listens on loopback only"));
    }

    private static async Task<IPAddress[]> ResolveAsync(
        string host, OriginAddressPolicy rule, BoundConnector connector, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host.Trim('[', ']'), out var literal)) return [literal];
        // A loopback-only daemon makes no DNS queries either.
        if (!rule.Public && !host.Equals("localhost", StringComparison.OrdinalIgnoreCase)) return [];
        return await connector.ResolveAsync(host, cancellation);
    }
}

/// <summary>Thrown when a download origin's host name resolves only to forbidden IP addresses.</summary>
internal sealed class OriginAddressException(string message) : IOException(message);
