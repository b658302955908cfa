using System.Net;
using System.Net.Sockets;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>A daemon raises its limit on open files, and stays within a low one.</summary>
public sealed class OpenFileLimitTests
{
    private const string Model = "org/model";

    // On the .NET runtime, the assemblies take about 200 descriptors.
    private static readonly int _lowLimit =
        File.Exists(Path.ChangeExtension(ProgramUnderTest.Path, "dll")) ? 448 : 256;

    [Fact]
    public async Task SoftLimit_IsRaisedToTheHardLimit()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"), WithLimit(512, 1000));

        Assert.Matches("Max open files +1000 +1000 ", await File.ReadAllTextAsync($"/proc/{node.Pid}/limits"));
    }

    [Fact]
    public async Task ManySmallFiles_UnderALowLimit_AreCopiedAndRestored()
    {
        await using var swarm = await Swarm.StartAsync(
            nodes: 2, copies: 2, slice: "1GiB", start: WithLimit(_lowLimit, _lowLimit));
        var folder = swarm.At("model");
        for (var n = 0; n < 400; n++) ModelFolder.Write(folder, $"tensor{n:0000}", 9000, seed: n);
        await swarm.DonateAsync(1, "100MB");

        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(folder, swarm.At("restored"));
        Assert.All(swarm.Nodes, node => Assert.DoesNotMatch("is withdrawn|Too many open files", node.Log));
    }

    [Fact]
    public async Task ManyIdleConnections_UnderALowLimit_LeaveDescriptorsForFiles()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: WithLimit(_lowLimit, _lowLimit));
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        var clients = new List<TcpClient>();
        try
        {
            foreach (var port in new[] { swarm[0].HttpPort, swarm[0].GossipPort })
                for (var n = 0; n < 256; n++)
                {
                    clients.Add(new TcpClient(AddressFamily.InterNetwork));
                    await ConnectAsync(clients[^1], port);
                }

            await swarm.AddAsync(0, folder, Model);
            await swarm[0].AskAsync("restore", Model, swarm.At("restored"));

            ModelFolder.AssertSame(folder, swarm.At("restored"));
            Assert.InRange(Directory.GetFileSystemEntries($"/proc/{swarm[0].Pid}/fd").Length, 1, _lowLimit - 64);
        }
        finally
        {
            foreach (var client in clients) client.Dispose();
        }
    }

    private static async Task ConnectAsync(TcpClient client, int port)
    {
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The daemon may close a surplus connection before the client sees it as established.
        }
    }

    private static DaemonStart WithLimit(int soft, int hard) =>
        new() { Wrapper = ["prlimit", FormattableString.Invariant($"--nofile={soft}:{hard}")] };
}
