using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// A listener on loopback that git uses as its proxy for one fetch, because git cannot bind to an interface. It
/// connects only to the remote's addresses, whatever a client asks for. If the remote has a proxy, git's requests are
/// passed on to that proxy unchanged; otherwise the listener speaks SOCKS4a.
/// </summary>
internal sealed class GitLoopbackProxy : IAsyncDisposable
{
    private const int HeaderBytes = 8, MaxTextBytes = 256;
    private const byte Granted = 0x5A, Rejected = 0x5B;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public GitLoopbackProxy(GitRemote remote, InterfaceBoundConnector connector)
    {
        _listener.Start();
        Url = $"{GetUrlPrefix(remote.Proxy)}{_listener.LocalEndpoint}";
        _running = AcceptAsync(remote, connector, _stopping.Token);
    }

    /// <summary>The value for git's <c>http.proxy</c>. It may contain a password.</summary>
    public string Url { get; }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }

    private static string GetUrlPrefix(ProxyEndpoint? proxy)
    {
        if (proxy is null) return "socks4a://";
        // With socks5h, the proxy resolves the host name. TLS to an https proxy is added here.
        var scheme = proxy.Address.Scheme switch { "socks5" => "socks5h", "https" => "http", var other => other };
        return proxy.HasCredentials
            ? $"{scheme}://{Uri.EscapeDataString(proxy.User)}:{Uri.EscapeDataString(proxy.Password)}@" : $"{scheme}://";
    }

    private async Task AcceptAsync(GitRemote remote, InterfaceBoundConnector connector, CancellationToken stopping)
    {
        while (true) _ = ForwardAsync(await _listener.AcceptSocketAsync(stopping), remote, connector, stopping);
    }

    private static async Task ForwardAsync(
        Socket socket, GitRemote remote, InterfaceBoundConnector connector, CancellationToken stopping)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        try
        {
            await using var server = await (remote.Proxy is { } proxy
                ? ConnectToProxyAsync(proxy, remote.Addresses, connector, stopping)
                : AnswerSocksRequestAsync(client, remote, connector, stopping));
            if (server is not null)
                await Task.WhenAny(client.CopyToAsync(server, stopping), server.CopyToAsync(client, stopping));
        }
        catch (Exception e)
            when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // Git reports the closed connection.
        }
    }

    private static async Task<Stream?> ConnectToProxyAsync(
        ProxyEndpoint proxy, IReadOnlyList<IPAddress> addresses, InterfaceBoundConnector connector,
        CancellationToken stopping)
    {
        var stream = await connector.ConnectAsync(addresses, proxy.Address.Port, stopping);
        if (proxy.Address.Scheme != Uri.UriSchemeHttps) return stream;
        var secure = new SslStream(stream);
        try
        {
            await secure.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = proxy.Address.IdnHost }, stopping);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync();
            throw;
        }
    }

    /// <summary>Connects to the remote and tells git the result; null if the connection failed.</summary>
    private static async Task<Stream?> AnswerSocksRequestAsync(
        NetworkStream client, GitRemote remote, InterfaceBoundConnector connector, CancellationToken stopping)
    {
        await SkipRequestAsync(client, stopping);
        var server = await TryConnectAsync(remote, connector, stopping);
        var reply = new byte[HeaderBytes];
        reply[1] = server is null ? Rejected : Granted;
        try
        {
            await client.WriteAsync(reply, stopping);
            return server;
        }
        catch when (server is not null)
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private static async Task<Stream?> TryConnectAsync(
        GitRemote remote, InterfaceBoundConnector connector, CancellationToken stopping)
    {
        try
        {
            return await connector.ConnectAsync(remote.Addresses, remote.Repository.Port, stopping);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    /// <summary>Skips a SOCKS4a request: its header, user id and, if the address is 0.0.0.x, host name.</summary>
    private static async Task SkipRequestAsync(NetworkStream client, CancellationToken stopping)
    {
        var (header, next) = (new byte[HeaderBytes], new byte[1]);
        await client.ReadExactlyAsync(header, stopping);
        var texts = header is [_, _, _, _, 0, 0, 0, _] ? 2 : 1;
        for (var left = texts * MaxTextBytes; texts > 0; left--)
        {
            if (left == 0) throw new IOException("the SOCKS request is too long");
            await client.ReadExactlyAsync(next, stopping);
            if (next[0] == 0) texts--;
        }
    }
}
