using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>Port probing for clients that do not report when they are listening.</summary>
internal static class Ports
{
    /// <summary>Waits until the address accepts connections.</summary>
    public static async Task WaitUntilListeningAsync(IPEndPoint address, PeerProcess peer)
    {
        while (!await CanConnectAsync(address))
        {
            if (peer.HasExited) throw new InvalidOperationException($"nothing is listening on {address}: {peer.Tail}");
            await Pause.BetweenPollsAsync();
        }
    }

    private static async Task<bool> CanConnectAsync(IPEndPoint address)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
