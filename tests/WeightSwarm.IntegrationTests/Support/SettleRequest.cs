using System.Net;
using System.Net.Sockets;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Hosting;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>The client of a daemon's <see cref="SettleBarrier"/>.</summary>
internal static class SettleRequest
{
    /// <summary>Waits until the daemon has settled. Returns false at once if it has no barrier.</summary>
    /// <exception cref="HttpRequestException">The daemon is not running, or stopped meanwhile.</exception>
    /// <exception cref="TaskCanceledException">The daemon was still busy after a minute.</exception>
    public static async Task<bool> SendAsync(string state)
    {
        var socket = new UnixDomainSocketEndPoint(StateFolder.GetControlSocketPath(state));
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, cancellation) => ControlChannel.ConnectAsync(socket, cancellation),
        };
        using var client = new HttpClient(handler)
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = TimeSpan.FromMinutes(1),
        };
        using var response = await client.PostAsync(new Uri($"http://localhost{ControlServer.SettleRoute}"), null);
        if (response.StatusCode == HttpStatusCode.NotFound) return false;
        response.EnsureSuccessStatusCode();
        return true;
    }
}
