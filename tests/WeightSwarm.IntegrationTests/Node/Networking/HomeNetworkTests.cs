using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>Two nodes behind one router, both using the default ports.</summary>
public sealed class HomeNetworkTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [NamespaceFact]
    public async Task NodesBehindOneRouter_AreReachableAtMappedPorts_AlsoAfterRouterRestart()
    {
        using var work = new WorkFolder();
        await using var home = await HomeNetwork.CreateAsync();
        await using var outside = await DaemonProcess.StartAsync(work.At("outside"), home.OutsideDaemon);
        await using var first = await DaemonProcess.StartAsync(work.At("n0"), home.HomeDaemon(0));
        await using var second = await DaemonProcess.StartAsync(work.At("n1"), home.HomeDaemon(1));
        var created = await outside.AskAsync(
            "network", "create", "test", "--copies", "1", "--pace", "drill", "--domains", "node");
        var id = created.GetProperty("network").GetProperty("network_id").GetString()!;
        Assert.True(NetworkId.TryParse(id, out var network), id);
        var invite = new NetworkInvite(network, [new IPEndPoint(IPAddress.Parse(HomeNetwork.Outside), 6890)])
            .ToString();
        DaemonProcess[] nodes = [first, second];
        foreach (var (seed, node) in nodes.Index())
        {
            await node.AskAsync("network", "join", invite);
            await Eventually.True(
                async () => (await outside.RunAsync("network", "curator", "add", node.Id)).ExitCode == 0, _timeout,
                () => $"the founder does not know the node\n{node.LogTail}");
            var model = ModelFolder.Create(work.At($"model{node.Id}"), seed, shards: 1, ModelFolder.MiB);
            await node.WaitUntilCuratorAsync();
            await node.AskAsync("add", model, "--name", $"org/{node.Id}", "--licence", "MIT");
        }

        var before = await RestoreFromAllAsync(outside, nodes, work, "before", []);
        Assert.Equal(4, before.Distinct().Count());
        Assert.Contains(6890, before);
        Assert.Contains(6891, before);

        await home.RestartRouterAsync();
        await RestoreFromAllAsync(outside, nodes, work, "after", before);
    }

    /// <summary>
    /// Waits until each node has external ports that differ from the old ones, restores its model from outside, and
    /// returns the ports.
    /// </summary>
    private static async Task<IReadOnlyList<int>> RestoreFromAllAsync(
        DaemonProcess outside, DaemonProcess[] nodes, WorkFolder work, string name, IReadOnlyList<int> old)
    {
        List<int> ports = [];
        foreach (var node in nodes)
        {
            (int Gossip, int Torrent) advertised = (0, 0);
            await Eventually.True(
                async () => (advertised = await GetAdvertisedPortsAsync(node)) is { Gossip: > 0, Torrent: > 0 } &&
                    !old.Contains(advertised.Gossip) && !old.Contains(advertised.Torrent),
                _timeout, () => $"the node advertises {advertised}\n{node.LogTail}");
            ports.AddRange([advertised.Gossip, advertised.Torrent]);
            await Eventually.True(
                async () => (await outside.AskAsync("peers")).ToString().Contains(node.Id, StringComparison.Ordinal),
                _timeout, () => $"the outside node does not know the node\n{outside.LogTail}");
            var model = $"org/{node.Id}";
            await Eventually.True(
                async () => (await outside.RunAsync("show", model)).ExitCode == 0, _timeout,
                () => $"the outside node does not know {model}\n{outside.LogTail}");
            await outside.AskAsync("restore", model, work.At($"{name}{node.Id}"));
            ModelFolder.AssertSame(work.At($"model{node.Id}"), work.At($"{name}{node.Id}"));
        }
        return ports;
    }

    /// <summary>Returns the ports mapped by the router once the node advertises them, and zeros until then.</summary>
    private static async Task<(int Gossip, int Torrent)> GetAdvertisedPortsAsync(DaemonProcess node)
    {
        var status = await node.AskAsync("status");
        var reach = status.GetProperty("reach");
        var (gossip, torrent) = (
            reach.GetProperty("outside_port").GetInt32(), reach.GetProperty("outside_torrent_port").GetInt32());
        var isAdvertised = status.GetProperty("endpoints").EnumerateArray().Any(e =>
            e.GetProperty("ip").GetString() == HomeNetwork.Public && e.GetProperty("gossip_port").GetInt32() == gossip
            &&
            e.GetProperty("torrent_port").GetInt32() == torrent);
        return isAdvertised ? (gossip, torrent) : (0, 0);
    }
}
