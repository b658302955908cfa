using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>
/// An HTTP proxy on loopback that requires a password, sends every request to one loopback server whatever its host,
/// and refuses tunnels.
/// </summary>
internal sealed class ProxyUnderTest : IDisposable
{
    public const string Password = "p@ss:word";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly int _serverPort;

    public ProxyUnderTest(string serverUrl)
    {
        _serverPort = new Uri(serverUrl).Port;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>The proxy's host and port.</summary>
    public string Authority => $"{_listener.LocalEndpoint}";

    /// <summary>The proxy's URL with the correct credentials, unescaped as people paste them.</summary>
    public string Url => $"http://user:{Password}@{Authority}";

    /// <summary>The first line of each request.</summary>
    public IReadOnlyList<string> Log => [.. _log];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true) _ = ServeAsync(await _listener.AcceptSocketAsync());
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        var head = new StringBuilder();
        for (var next = new byte[1]; !head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal);)
        {
            await client.ReadExactlyAsync(next);
            head.Append((char)next[0]);
        }
        var lines = head.ToString().Split("\r\n", 2);
        _log.Enqueue(lines[0]);
        var request = lines[0].Split(' ');
        var credentials = Convert.ToBase64String(Encoding.ASCII.GetBytes($"user:{Password}"));
        var refusal = !lines[1].Contains(credentials, StringComparison.Ordinal)
            ? "407 Log in\r\nProxy-Authenticate: Basic realm=\"test\"" : request[0] == "CONNECT" ? "403 No" : null;
        if (refusal is not null)
        {
            await client.WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 {refusal}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"));
            return;
        }
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, _serverPort);
        var server = connection.GetStream();
        await server.WriteAsync(Encoding.ASCII.GetBytes(
            $"{request[0]} {new Uri(request[1]).PathAndQuery} HTTP/1.1\r\nConnection: close\r\n{lines[1]}"));
        await Task.WhenAny(client.CopyToAsync(server), server.CopyToAsync(client));
    }
}
