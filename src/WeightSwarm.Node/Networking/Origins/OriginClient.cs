using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The HTTP client that origins and hubs are asked with: no cookies, no proxy, no redirects of its own, nothing
/// decoded, and connections only to addresses that the rule allows, after names have been resolved.
/// </summary>
internal sealed class OriginClient : IDisposable
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(15), IdleFor = TimeSpan.FromSeconds(60);
    private readonly Func<AddressRule> _rule;
    private readonly HttpMessageInvoker _http;

    /// <param name="rule">Asked at each connection.</param>
    public OriginClient(Func<AddressRule> rule)
    {
        _rule = rule;
        _http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            UseCookies = false,
            // A proxy would resolve names itself, and connect to whatever they mean there.
            UseProxy = false,
            Credentials = null,
            ActivityHeadersPropagator = null,
            ConnectTimeout = ConnectWithin,
            PooledConnectionIdleTimeout = IdleFor,
            MaxResponseHeadersLength = 32,
            // What is left of an answer that is not wanted is not read.
            MaxResponseDrainSize = 0,
            ConnectCallback = ConnectAsync,
        });
    }

    /// <summary>Asks for a range, or for everything; answers with the headers, before the body.</summary>
    /// <param name="url">Whom, and for what.</param>
    /// <param name="range">Null: everything.</param>
    /// <param name="token">A bearer token for whoever answers there; empty: none.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <exception cref="HttpRequestException">There is no answer.</exception>
    /// <exception cref="OriginAddressException">The name leads only to addresses that are not allowed.</exception>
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
            // The handler throws other types for some URLs and responses, both of which strangers choose.
            throw new HttpRequestException($"the request failed: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var allowed = await AllowedAsync(host, _rule(), cancellation);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The addresses of a name that a rule allows, at least one.</summary>
    /// <exception cref="OriginAddressException">It allows none of them.</exception>
    /// <exception cref="SocketException">The name leads nowhere.</exception>
    public static async Task<IPAddress[]> AllowedAsync(string host, AddressRule rule, CancellationToken cancellation)
    {
        var allowed = (await AddressesOf(host, rule, cancellation)).Where(rule.Allows).ToArray();
        return allowed.Length > 0 ? allowed : throw new OriginAddressException(
            $"{host} is not a server on the internet, and this daemon fetches from no other" +
            (rule.Public ? " unless it is started with --local-origins" : ": it listens on loopback only"));
    }

    private static async Task<IPAddress[]> AddressesOf(string host, AddressRule rule, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host.Trim('[', ']'), out var literal)) return [literal];
        // A daemon that stays on loopback asks no name server either.
        if (!rule.Public && !host.Equals("localhost", StringComparison.OrdinalIgnoreCase)) return [];
        return await Dns.GetHostAddressesAsync(host, cancellation);
    }
}

/// <summary>A name leads only to addresses that origins may not lead to.</summary>
internal sealed class OriginAddressException : IOException
{
    /// <summary>With what is wrong, in words.</summary>
    public OriginAddressException(string message) : base(message)
    {
    }

    /// <summary>With a cause.</summary>
    public OriginAddressException(string message, Exception inner) : base(message, inner)
    {
    }

    /// <summary>Without words.</summary>
    public OriginAddressException()
    {
    }
}
