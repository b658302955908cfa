using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>An SMTP server (RFC 5321) on loopback that records the mail it receives.</summary>
internal sealed class MailSink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<string> _received = new();

    public MailSink()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The received messages, each with its envelope.</summary>
    public IReadOnlyList<string> Received => [.. _received];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                using var client = await _listener.AcceptTcpClientAsync();
                await ServeAsync(client.GetStream());
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException)
        {
            // The test is over.
        }
    }

    /// <summary>Returns the envelope and headers unchanged, followed by the body decoded from base64.</summary>
    private static string DecodeBody(string mail)
    {
        var body = mail.IndexOf("\n\n", StringComparison.Ordinal) + 2;
        return mail[..body] + Encoding.UTF8.GetString(Convert.FromBase64String(mail[body..]));
    }

    private async Task ServeAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream, Encoding.UTF8);
        await using var writer = new StreamWriter(stream) { NewLine = "\r\n", AutoFlush = true };
        var mail = new StringBuilder();
        await writer.WriteLineAsync("220 sink");
        while (await reader.ReadLineAsync() is { } line)
        {
            mail.Append(line).Append('\n');
            if (line == "DATA")
            {
                await writer.WriteLineAsync("354 go on");
                while (await reader.ReadLineAsync() is { } text and not ".") mail.Append(text).Append('\n');
                _received.Enqueue(DecodeBody(mail.ToString()));
            }
            await writer.WriteLineAsync(line == "QUIT" ? "221 bye" : "250 ok");
        }
    }
}
