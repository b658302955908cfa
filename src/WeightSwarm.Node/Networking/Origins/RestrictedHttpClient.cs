using System.Collections.Concurrent;
using System.Net.Http.Headers;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The HTTP client for download origins such as Hugging Face. Uses no cookies, automatic redirects or decompression,
/// and connects only as its <see cref="OutboundHttpConnector"/> permits.
/// </summary>
public sealed class RestrictedHttpClient(OutboundHttpConnector connector) : IDisposable
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(15),
        _idleTimeout = TimeSpan.FromSeconds(60);
    private readonly HttpMessageInvoker _direct = CreateInvoker(connector, proxy: null);

    // A proxy has its own handler, so that a redirect to the proxy's address still has to pass the address rule.
    private readonly ConcurrentDictionary<ProxyEndpoint, HttpMessageInvoker> _proxied = new();

    /// <summary>Chooses between a proxy and a direct connection, and checks addresses.</summary>
    public OutboundHttpConnector Router { get; } = connector;

    /// <summary>
    /// Sends a GET request and returns as soon as the response headers arrive. A null range requests the whole
    /// resource, and an empty bearer token is not sent.
    /// </summary>
    /// <inheritdoc cref="SendAsync" path="/exception"/>
    public async Task<HttpResponseMessage> GetAsync(
        Uri url, ByteRange? range, string token, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (range is { } part) request.Headers.Range = new RangeHeaderValue(part.First, part.Last);
        if (token.Length > 0) request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        return await SendAsync(request, cancellation);
    }

    /// <summary>Sends a request for an absolute URL and returns as soon as the response headers arrive.</summary>
    /// <exception cref="HttpRequestException">No response was received.</exception>
    /// <exception cref="ForbiddenAddressException">The host resolves only to disallowed addresses.</exception>
    /// <exception cref="ConnectionSetupException">A certificate or the proxy settings are at fault.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        request.Headers.TryAddWithoutValidation("Accept-Encoding", "identity");
        request.Headers.TryAddWithoutValidation("User-Agent", $"WeightSwarm/{DaemonVersion.Text}");
        try
        {
            return await (Router.SelectProxy(request.RequestUri!) is { } proxy
                ? SendThroughProxyAsync(request, proxy, cancellation) : _direct.SendAsync(request, cancellation));
        }
        catch (HttpRequestException e)
            when (e.GetBaseException() is ForbiddenAddressException or ConnectionSetupException)
        {
            throw e.GetBaseException();
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new HttpRequestException($"the TLS handshake failed: {e.GetBaseException().Message}", e);
        }
        catch (Exception e) when (e is not (HttpRequestException or IOException or OperationCanceledException
            or ObjectDisposedException))
        {
            // The handler throws other types for some URLs and responses, both of which are untrusted.
            throw new HttpRequestException($"the request failed: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _direct.Dispose();
        foreach (var invoker in _proxied.Values) invoker.Dispose();
    }

    private async Task<HttpResponseMessage> SendThroughProxyAsync(
        HttpRequestMessage request, ProxyEndpoint proxy, CancellationToken cancellation)
    {
        try
        {
            var response = await _proxied.GetOrAdd(proxy, _ => CreateInvoker(Router, proxy))
                .SendAsync(request, cancellation);
            if (response.StatusCode != HttpStatusCode.ProxyAuthenticationRequired) return response;
            response.Dispose();
        }
        catch (HttpRequestException e) when (e.StatusCode != HttpStatusCode.ProxyAuthenticationRequired)
        {
            throw new HttpRequestException(
                e.StatusCode is { } status
                    ? $"the proxy {proxy} refused to connect to {request.RequestUri!.Host}, with status {(int)status}"
                    : $"the request through the proxy {proxy} failed: {e.GetBaseException().Message}",
                e);
        }
        catch (HttpRequestException)
        {
            // The proxy returned 407 to CONNECT.
        }
        throw new ConnectionSetupException(
            $"the proxy {proxy} " + (proxy.HasCredentials ? "rejected the" : "requires a") + " user name and " +
            $"password: set {request.RequestUri!.Scheme.ToUpperInvariant()}_PROXY to " +
            $"{proxy.Address.Scheme}://USER:PASSWORD@{proxy.Address.Authority} and run the command again");
    }

    private static HttpMessageInvoker CreateInvoker(OutboundHttpConnector connector, ProxyEndpoint? proxy) => new(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            UseCookies = false,
            UseProxy = proxy is not null,
            Proxy = proxy is null ? null : new WebProxy(proxy.Address)
            {
                Credentials = proxy.HasCredentials ? new NetworkCredential(proxy.User, proxy.Password) : null,
            },
            Credentials = null,
            SslOptions = { RemoteCertificateValidationCallback = TlsCertificateCheck.Validate },
            ActivityHeadersPropagator = null,
            ConnectTimeout = _connectTimeout,
            PooledConnectionIdleTimeout = _idleTimeout,
            MaxResponseHeadersLength = 32,
            // Do not drain unwanted response bodies.
            MaxResponseDrainSize = 0,
            ConnectCallback = async (context, cancellation) => await (proxy is null
                ? connector.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation)
                : connector.ConnectAsync(proxy, cancellation)),
        });
}
