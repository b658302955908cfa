using System.Net.Sockets;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// A SOCKS4a proxy on loopback that lasts for one fetch. Git cannot bind to an interface, so the proxy connects for it.
/// It connects only to the remote's addresses, whatever a client asks for.
/// </summary>
internal sealed class GitSocksProxy : IAsyncDisposable
{
    private const int HeaderBytes = 8, MaxTextBytes = 256;
    private const byte Granted = 0x5A, Rejected = 0x5B;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public GitSocksProxy(GitRemote remote, BoundConnector connector)
    {
        _listener.Start();
        Url = $"socks4a://{_listener.LocalEndpoint}";
        _running = AcceptAsync(remote, connector, _stopping.Token);
    }

    /// <summary>The value for git's <c>http.proxy</c>.</summary>
    public string Url { get; }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync(GitRemote remote, BoundConnector connector, CancellationToken stopping)
    {
        while (true) _ = ForwardAsync(await _listener.AcceptSocketAsync(stopping), remote, connector, stopping);
    }

    private static async Task ForwardAsync(
        Socket socket, GitRemote remote, BoundConnector connector, CancellationToken stopping)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        try
        {
            await SkipRequestAsync(client, stopping);
            await using var server = await TryConnectAsync(remote, connector, stopping);
            var reply = new byte[HeaderBytes];
            reply[1] = server is null ? Rejected : Granted;
            await client.WriteAsync(reply, stopping);
            if (server is not null)
                await Task.WhenAny(client.CopyToAsync(server, stopping), server.CopyToAsync(client, stopping));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Git reports the closed connection.
        }
    }

    private static async Task<Stream?> TryConnectAsync(
        GitRemote remote, BoundConnector connector, CancellationToken stopping)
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

    /// <summary>Reads the header, the user id and, if the address is 0.0.0.x, the host name.</summary>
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
