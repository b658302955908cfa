using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>Port probing for clients that do not report when they are listening.</summary>
internal static class Ports
{
    /// <summary>Waits until the address accepts connections.</summary>
    public static async Task ListensAsync(IPEndPoint address, PeerProcess peer)
    {
        while (!await AnswersAsync(address))
        {
            if (peer.HasEnded) throw new InvalidOperationException($"nothing is listening on {address}: {peer.Tail}");
            await Pause.BeforeLookingAgainAsync();
        }
    }

    private static async Task<bool> AnswersAsync(IPEndPoint address)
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
