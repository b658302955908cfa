using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>Nodes with no working address for each other find each other through a private DHT.</summary>
public sealed class DhtRendezvousTests
{
    private const string Model = "org/model";

    [NamespaceFact]
    public async Task Join_WithDeadInviteAddresses_FindsNetworkInDht()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        await internet.AssertClosedAsync();
        // The first node belongs to no network and only serves as the DHT bootstrap node.
        await using var bootstrap = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var founder = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var joiner = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        var created = await founder.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await founder.AskAsync("add", model, "--name", Model, "--licence", "MIT");

        // Without this wait, the founder might find the joiner instead.
        await Eventually.True(
            async () => await GetReachCountAsync(founder, "dht_found") > 0, TimeSpan.FromSeconds(60),
            () => $"the founder does not find itself in the DHT\n{founder.LogTail}");
        var id = created.GetProperty("network").GetProperty("network_id").GetString()!;
        var dead = new IPEndPoint(IPAddress.Parse(PrivateInternet.V4(50)), 6890);
        Assert.True(NetworkId.TryParse(id, out var network), id);
        await joiner.AskAsync("network", "join", new NetworkInvite(network, [dead]).ToString());

        await Eventually.True(
            async () => (await joiner.RunAsync("show", Model)).ExitCode == 0, TimeSpan.FromSeconds(60),
            () => $"the model did not arrive\n{joiner.LogTail}\n{founder.LogTail}");
        // The model may arrive before the DHT round that found the peer has been counted.
        await Eventually.True(
            async () => await GetReachCountAsync(joiner, "dht_nodes") > 0
                && await GetReachCountAsync(joiner, "dht_found") > 0,
            TimeSpan.FromSeconds(60), () => $"no DHT node or no address found\n{joiner.LogTail}");
        Assert.InRange(await GetReachCountAsync(joiner, "dht_nodes"), 1, 2);
        Assert.InRange(await GetReachCountAsync(joiner, "dht_found"), 1, 2);
        Assert.Contains(PrivateInternet.V4(1), (await joiner.AskAsync("peers")).ToString(), StringComparison.Ordinal);
    }

    [NamespaceFact]
    public async Task Start_WithoutBootstrapNode_RejoinsDhtThroughSavedNodes()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        await internet.AssertClosedAsync();
        await using var bootstrap = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var other = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var node = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        await node.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        await WaitForDhtNodeAsync(node);

        await node.TerminateAsync(within: TimeSpan.FromSeconds(30));
        await bootstrap.KillAsync();
        // Change address, or the other node, which remembers this one, would contact it first.
        await internet.MoveAsync(2);
        await node.RestartAsync();

        await WaitForDhtNodeAsync(node);
    }

    /// <summary>Bootstrap nodes are queried but not counted.</summary>
    private static Task WaitForDhtNodeAsync(DaemonProcess node) => Eventually.True(
        async () => await GetReachCountAsync(node, "dht_nodes") > 0,
        TimeSpan.FromSeconds(90), () => $"no DHT node found\n{node.LogTail}");

    private static async Task<int> GetReachCountAsync(DaemonProcess node, string field) =>
        (await node.AskAsync("status")).GetProperty("reach").GetProperty(field).GetInt32();
}
