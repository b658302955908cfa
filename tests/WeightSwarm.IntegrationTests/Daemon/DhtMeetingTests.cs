using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Daemon;

/// <summary>Nodes that know no living address of each other meet in a DHT of their own.</summary>
public sealed class DhtMeetingTests
{
    private const string Model = "org/model";

    [NamespaceFact]
    public async Task Join_ByAnInviteWhoseAddressesAreDead_FindsTheNetworkInTheDht()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.MakeAsync(machines: 3);
        await internet.AssertClosedAsync();
        // The first belongs to no network: it is a node of the DHT and nothing else.
        await using var entrance = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var founder = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var joiner = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        var created = await founder.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        var model = ModelFolder.Make(work.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await founder.AskAsync("add", model, "--name", Model, "--licence", "MIT");

        // Else it may be the founder who finds the joiner.
        await Eventually.True(
            async () => await ReachAsync(founder, "dht_found") > 0, TimeSpan.FromSeconds(60),
            () => $"the founder does not find itself in the DHT\n{founder.LogTail}");
        var id = created.GetProperty("network").GetProperty("network_id").GetString()!;
        var dead = new IPEndPoint(IPAddress.Parse(PrivateInternet.V4(50)), 6890);
        Assert.True(NetworkId.TryParse(id, out var network), id);
        await joiner.AskAsync("network", "join", new Invite(network, [dead]).ToString());

        await Eventually.True(
            async () => (await joiner.RunAsync("show", Model)).ExitCode == 0, TimeSpan.FromSeconds(60),
            () => $"no model\n{joiner.LogTail}\n{founder.LogTail}");
        // The model may be here before the round that found its way has been counted.
        await Eventually.True(
            async () => await ReachAsync(joiner, "dht_nodes") > 0, TimeSpan.FromSeconds(60),
            () => $"no node of the DHT\n{joiner.LogTail}");
        Assert.InRange(await ReachAsync(joiner, "dht_nodes"), 1, 2);
        Assert.InRange(await ReachAsync(joiner, "dht_found"), 1, 2);
        Assert.Contains(PrivateInternet.V4(1), (await joiner.AskAsync("peers")).ToString(), StringComparison.Ordinal);
    }

    [NamespaceFact]
    public async Task Start_WhenNoEntranceIsLeft_FindsTheDhtByTheNodesThatItKnew()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.MakeAsync(machines: 3);
        await internet.AssertClosedAsync();
        await using var entrance = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var other = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var node = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        await node.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        await KnowsANodeAsync(node);

        await node.TerminateAsync(within: TimeSpan.FromSeconds(30));
        await entrance.KillAsync();
        // Else the other, which remembers this one, would come and ask.
        await internet.MoveAsync(2);
        await node.StartAgainAsync();

        await KnowsANodeAsync(node);
    }

    /// <summary>Entrances are asked, and not counted.</summary>
    private static Task KnowsANodeAsync(DaemonProcess node) => Eventually.True(
        async () => await ReachAsync(node, "dht_nodes") > 0,
        TimeSpan.FromSeconds(90), () => $"no node of the DHT\n{node.LogTail}");

    private static async Task<int> ReachAsync(DaemonProcess node, string field) =>
        (await node.AskAsync("status")).GetProperty("reach").GetProperty(field).GetInt32();
}
