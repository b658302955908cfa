using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>Malformed replies from a Hugging Face server must not crash the daemon or hang a job.</summary>
public sealed class HostileReplyTests
{
    [Fact]
    public async Task MalformedReplies_FailTheJob_AndFinishedJobsCanBeCancelledAfterARestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "100MB");
        var folder = ModelFolder.Create(swarm.At("hub"), seed: 1, shards: 1, 100_000);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", folder));
        using var broken = new TcpListener(IPAddress.Loopback, 0);
        broken.Start();
        _ = RedirectToInvalidHostAsync(broken);
        string[] add = ["add", "org/m", "--hub", hub.Url];

        hub.Misbehave = async request =>
        {
            await request.Response.WriteAsync("""{"id":"\ud800"}""");
            return true;
        };
        (await swarm[0].RunAsync(add)).Failed(7, "hub-unreachable", "invalid text");
        hub.Misbehave = request =>
        {
            if (request.Area == "resolve") request.Response.Redirect($"http://{broken.LocalEndpoint}/");
            return Task.FromResult(request.Area == "resolve");
        };
        (await swarm[0].RunAsync(add)).Failed(5, "refused", "invalid URL");

        hub.Misbehave = _ => Task.FromResult(false);
        await swarm[0].AskAsync(add);
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(30));
        await swarm[0].RestartAsync();
        Assert.Empty((await swarm[0].AskAsync("jobs", "cancel", "1")).GetProperty("jobs").EnumerateArray());
        await swarm.WaitForCopiesAsync(swarm[0], "org/m", 1);
    }

    /// <summary>Uses a raw socket, because Kestrel rejects such a header.</summary>
    private static async Task RedirectToInvalidHostAsync(TcpListener listener)
    {
        var reply = Encoding.UTF8.GetBytes(
            "HTTP/1.1 302 Found\r\nLocation: http://xn--\u00fc.invalid/x\r\n"
                + "Content-Length: 0\r\nConnection: close\r\n\r\n");
        while (true)
        {
            using var client = await listener.AcceptSocketAsync();
            try
            {
                await client.ReceiveAsync(new byte[8192]);
                await client.SendAsync(reply);
            }
            catch (SocketException)
            {
                // The daemon has cancelled this request.
            }
        }
    }
}
