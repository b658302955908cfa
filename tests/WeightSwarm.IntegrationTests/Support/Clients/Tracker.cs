using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>A minimal HTTP tracker (BEP 3, with BEP 23 compact peers) that always returns the same peers.</summary>
internal sealed class Tracker : IAsyncDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;
    private readonly byte[] _response;

    /// <summary>Creates a tracker that lists peers on loopback.</summary>
    public Tracker(params int[] peerPorts)
        : this(IPAddress.Loopback, [.. peerPorts.Select(port => new IPEndPoint(IPAddress.Loopback, port))])
    {
    }

    /// <summary>Creates a tracker that lists the given IPv4 peers.</summary>
    public Tracker(IPAddress listen, params IPEndPoint[] peers)
    {
        _listener = new TcpListener(listen, 0);
        _listener.Start();
        Url = string.Create(
            CultureInfo.InvariantCulture, $"http://{_listener.LocalEndpoint}/announce");
        byte[] compact = [.. peers.SelectMany(Compact)];
        byte[] body = [.. Encoding.ASCII.GetBytes($"d8:intervali1e5:peers{compact.Length}:"), .. compact, (byte)'e'];
        var head = string.Create(
            CultureInfo.InvariantCulture,
                $"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n");
        _response = [.. Encoding.ASCII.GetBytes(head), .. body];
        _serving = ServeAsync();
    }

    public string Url { get; }

    /// <summary>Returns the .torrent with this tracker added. The info-hash is unchanged.</summary>
    public byte[] AddTo(byte[] torrent) =>
        [.. Encoding.ASCII.GetBytes($"d8:announce{Url.Length}:{Url}"), .. torrent.AsSpan(1)];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _listener.Dispose();
        _stop.Dispose();
    }

    private static byte[] Compact(IPEndPoint peer) =>
        [.. peer.Address.GetAddressBytes(), (byte)(peer.Port >> 8), (byte)peer.Port];

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                using var client = await _listener.AcceptTcpClientAsync(_stop.Token);
                var stream = client.GetStream();
                var request = new byte[8192];
                _ = await stream.ReadAsync(request, _stop.Token);
                await stream.WriteAsync(_response, _stop.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
        catch (IOException e)
        {
            Assert.Fail($"the tracker lost its client: {e.Message}");
        }
    }
}
