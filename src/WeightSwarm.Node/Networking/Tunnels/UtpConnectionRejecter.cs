using System.Net.Sockets;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Answers uTP connection attempts (BEP 29) with a reset. libtorrent tries uTP first with every new peer, and would
/// otherwise wait several seconds before it falls back to TCP.
/// </summary>
internal static class UtpConnectionRejecter
{
    private const int HeaderBytes = 20, SequenceOffset = 16, AckOffset = 18;

    // The packet type is in the high four bits, and the version in the low four.
    private const byte Syn = 0x41, Reset = 0x31;

    /// <summary>
    /// Rejects uTP connection attempts at a UDP address until cancelled. Does nothing if the address is in use.
    /// </summary>
    public static async Task RunAsync(IPEndPoint address, CancellationToken cancellation)
    {
        try
        {
            using var socket = new UdpClient(address);
            while (true)
            {
                var received = await socket.ReceiveAsync(cancellation);
                if (received.Buffer is not [Syn, ..] || received.Buffer.Length < HeaderBytes) continue;
                var reply = received.Buffer[..HeaderBytes];
                (reply[0], reply[1]) = (Reset, 0);
                reply.AsSpan(SequenceOffset, 2).CopyTo(reply.AsSpan(AckOffset));
                await socket.SendAsync(reply, received.RemoteEndPoint, cancellation);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The engine still falls back to TCP, only later.
        }
    }
}
