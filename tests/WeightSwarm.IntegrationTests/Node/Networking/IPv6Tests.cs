using System.Net;
using System.Text.Json;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>Without --listen, nodes use both IPv4 and IPv6.</summary>
public sealed class IPv6Tests
{
    private const string Model = "org/model";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    /// <summary>Models two homes behind carrier-grade NAT.</summary>
    [NamespaceFact]
    public async Task NodesBehindIPv4Nat_ConnectOverIPv6()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        await internet.AssertClosedAsync();
        foreach (var behindNat in new[] { 1, 2 })
        {
            await internet.BlockTcpAsync(behindNat);
            await internet.BlockUdpAsync(behindNat);
        }
        await using var founder = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0, listen: ""));
        await using var holder = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1, listen: ""));
        await using var reader = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2, listen: ""));
        var created = await founder.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 2, ModelFolder.MiB);

        var id = created.GetProperty("network").GetProperty("network_id").GetString()!;
        Assert.True(NetworkId.TryParse(id, out var network), id);
        var invite = new NetworkInvite(network, [new IPEndPoint(IPAddress.Parse(PrivateInternet.V4(0)), 6890)]);
        foreach (var joiner in new[] { holder, reader })
            await joiner.AskAsync("network", "join", invite.ToString());
        await Eventually.True(
            async () => await GetGossipPortAsync(holder, PrivateInternet.V4(1)) == 0 &&
                await GetGossipPortAsync(holder, PrivateInternet.V6(1)) == 6890,
            _timeout, () => $"the node does not advertise itself as dialable over IPv6 only\n{holder.LogTail}");
        await founder.AskAsync("network", "curator", "add", holder.Id);
        await holder.WaitUntilCuratorAsync();
        await holder.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        await Eventually.True(
            async () => (await reader.RunAsync("show", Model)).ExitCode == 0, _timeout,
            () => $"the model is not known\n{reader.LogTail}");

        await reader.AskAsync("restore", Model, work.At("restored"));
        ModelFolder.AssertSame(model, work.At("restored"));
    }

    [NamespaceFact]
    public async Task Start_ListensOnAvailableAddressFamilies()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 4);
        await internet.DisableIPv6Async(3);
        // The value of --listen, and the address families that then accept connections.
        foreach (var (machine, listen, first, v4, v6) in new[]
        {
            (0, "", "0.0.0.0", true, true), (1, "::", "::", true, true), (2, "0.0.0.0", "0.0.0.0", true, false),
            (3, "", "0.0.0.0", true, false),
        })
        {
            await using var daemon = await DaemonProcess.StartAsync(
                work.At($"n{machine}"), internet.Daemon(machine, listen));
            Assert.Equal(first, (await daemon.AskAsync("status")).GetProperty("listen").GetString());
            foreach (var port in new[] { 6890, 6891 })
            {
                Assert.Equal(v4, await CanConnectAsync(internet, machine, "127.0.0.1", port));
                Assert.Equal(v6, await CanConnectAsync(internet, machine, "::1", port));
            }
        }
    }

    /// <summary>Happens when the network comes up after the daemon, or the ISP assigns a new prefix.</summary>
    [NamespaceFact]
    public async Task NewAddress_IsListenedOnAndAdvertised()
    {
        const string New = "2a77:99::2";
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 1);
        await using var daemon = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0, listen: ""));
        await daemon.AskAsync("network", "create", "test", "--pace", "drill");
        await Eventually.True(
            async () => await GetGossipPortAsync(daemon, PrivateInternet.V6(0)) == 6890, _timeout,
            () => daemon.LogTail);

        await internet.ReplaceIPv6Async(0, New);

        await Eventually.True(
            async () => await GetGossipPortAsync(daemon, New) == 6890 && await CanConnectAsync(internet, 0, New, 6891),
            _timeout, () => $"{New} is not used\n{daemon.LogTail}");
    }

    private static async Task<int> GetGossipPortAsync(DaemonProcess node, string ip)
    {
        var endpoints = (await node.AskAsync("status")).GetProperty("endpoints").EnumerateArray();
        var endpoint = endpoints.FirstOrDefault(e => e.GetProperty("ip").GetString() == ip);
        return endpoint.ValueKind == JsonValueKind.Undefined ? -1 : endpoint.GetProperty("gossip_port").GetInt32();
    }

    private static async Task<bool> CanConnectAsync(PrivateInternet internet, int machine, string ip, int port)
    {
        var command = $"import socket; socket.create_connection(('{ip}', {port}), 5)";
        string[] arguments = [.. internet.GetWrapper(machine), "python3", "-c", command];
        return (await RunResult.RunAsync(arguments[0], arguments[1..])).ExitCode == 0;
    }
}
