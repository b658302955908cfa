using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>Nodes that change address, cannot be dialled, stop reading, or have only IPv6.</summary>
public sealed class BadLinkTests
{
    private const string Model = "org/model", Later = "org/later";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [NamespaceFact]
    public async Task Node_AfterAddressChange_IsFoundAtTheNewAddress()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        var nodes = new List<DaemonProcess>();
        try
        {
            for (var n = 0; n < 3; n++)
                nodes.Add(await DaemonProcess.StartAsync(work.At($"n{n}"), internet.Daemon(n)));
            await nodes[0].AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
            var invite = CreateInvite(PrivateInternet.V4(0), await GetNetworkIdAsync(nodes[0]));
            foreach (var joiner in nodes.Skip(1)) await joiner.AskAsync("network", "join", invite);
            await WaitForPeerAtAsync(nodes[0], nodes[1], PrivateInternet.V4(1));

            await nodes[1].TerminateAsync(_timeout);
            var address = await internet.MoveAsync(1);
            await nodes[1].RestartAsync();

            foreach (var other in new[] { nodes[0], nodes[2] }) await WaitForPeerAtAsync(other, nodes[1], address);
            // Invites carry addresses from node records, so this shows that the new record has spread.
            await Eventually.True(
                async () => ParseAddresses(await InviteAsync(nodes[2])).Contains(address), _timeout,
                () => $"{address} is missing from the invite\n{nodes[2].LogTail}");
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    [NamespaceFact]
    public async Task Node_ThatNobodyCanDial_IsAFullMember_AndOthersFetchFromIt()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        await internet.BlockTcpAsync(2);
        await using var founder = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var reader = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var behindNat = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        await founder.AskAsync("network", "create", "test", "--copies", "2", "--pace", "drill", "--domains", "node");
        var invite = CreateInvite(PrivateInternet.V4(0), await GetNetworkIdAsync(founder));
        foreach (var joiner in new[] { reader, behindNat }) await joiner.AskAsync("network", "join", invite);
        await behindNat.AskAsync("donate", "64MiB", work.At("donation"));
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await founder.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        await Eventually.True(
            async () => await CountCopiesAsync(reader) >= 2, _timeout,
            () => $"no second copy\n{behindNat.LogTail}\n{founder.LogTail}");
        // The node detects that it cannot be dialled, so its invites list other nodes' addresses.
        await Eventually.True(
            async () => !ParseAddresses(await InviteAsync(behindNat)).Contains(PrivateInternet.V4(2)), _timeout,
            () => $"the node still lists its own address in invites\n{behindNat.LogTail}");
        await Eventually.True(
            async () => await IsConnectedAsync(reader, behindNat) && await IsConnectedAsync(founder, behindNat),
            _timeout, () => "the node behind NAT has no stream to its monitors");

        // The only remaining copy is on the node behind NAT.
        await founder.KillAsync();
        await reader.AskAsync("restore", Model, work.At("restored"));

        ModelFolder.AssertSame(model, work.At("restored"));
    }

    [NamespaceFact]
    public async Task BlockedUdp_FallsBackToTcp()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 2);
        foreach (var machine in new[] { 0, 1 }) await internet.BlockUdpAsync(machine);
        await using var founder = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var donor = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await founder.AskAsync("network", "create", "test", "--copies", "2", "--pace", "drill", "--domains", "node");
        await donor.AskAsync("network", "join", CreateInvite(PrivateInternet.V4(0), await GetNetworkIdAsync(founder)));
        await donor.AskAsync("donate", "64MiB", work.At("donation"));
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await founder.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        await Eventually.True(
            async () => await CountCopiesAsync(founder) >= 2, _timeout,
            () => $"no second copy\n{donor.LogTail}\n{founder.LogTail}");
    }

    [NamespaceFact]
    public async Task IPv6OnlyNetwork_CopiesAndRestores()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 3);
        // One node listens on all addresses, the others on a single address each.
        await using var founder = await DaemonProcess.StartAsync(
            work.At("n0"), internet.Daemon(0, PrivateInternet.V6(0)));
        await using var holder = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1, "::"));
        await using var reader = await DaemonProcess.StartAsync(
            work.At("n2"), internet.Daemon(2, PrivateInternet.V6(2)));
        await founder.AskAsync("network", "create", "test", "--copies", "2", "--pace", "drill", "--slice", "1MiB");
        var invite = await InviteAsync(founder);
        Assert.Equal([PrivateInternet.V6(0)], ParseAddresses(invite));
        foreach (var joiner in new[] { holder, reader }) await joiner.AskAsync("network", "join", invite);
        await holder.AskAsync("donate", "64MiB", work.At("donation"));
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await founder.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        await Eventually.True(
            async () => await CountCopiesAsync(reader) >= 2, _timeout,
            () => $"no second copy\n{holder.LogTail}\n{founder.LogTail}");

        await founder.KillAsync();
        await reader.AskAsync("restore", Model, work.At("restored"));

        ModelFolder.AssertSame(model, work.At("restored"));
    }

    [Fact]
    public async Task Peer_ThatStopsReading_IsDropped_AndCatchesUp()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1, start: DaemonStart.ShortPeerTimeouts);
        await swarm[2].SignalAsync("STOP");
        try
        {
            for (var model = 0; model < 3; model++)
                await swarm.AddAsync(0, ModelFolder.Create(swarm.At($"m{model}"), model, 1, 4096), $"org/m{model}");
            await swarm.UntilAsync(
                async () => !await IsConnectedAsync(swarm[0], swarm[2]) && !await IsConnectedAsync(swarm[1], swarm[2]),
                "both others to drop the stopped node");
        }
        finally
        {
            await swarm[2].SignalAsync("CONT");
        }
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("later"), seed: 9, 1, 4096), Later);

        await swarm.UntilAsync(
            async () => await ListModelsAsync(swarm[2]) == await ListModelsAsync(swarm[0]),
            "the resumed node to know all models");
        Assert.Equal($"{Later} org/m0 org/m1 org/m2", await ListModelsAsync(swarm[2]));
        await swarm.WaitForPeersAsync(swarm[2], 2);
        await swarm.WaitForPeersAsync(swarm[0], 2);
    }

    private static async Task<bool> IsConnectedAsync(DaemonProcess node, DaemonProcess other) =>
        (await node.AskAsync("peers")).GetProperty("peers").EnumerateArray()
            .Any(p => p.GetProperty("node_id").GetString() == other.Id && p.GetProperty("connected").GetBoolean());

    private static async Task<string> ListModelsAsync(DaemonProcess node) => string.Join(' ',
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Select(m => m.GetProperty("name").GetString()).Order(StringComparer.Ordinal));

    private static async Task<int> CountCopiesAsync(DaemonProcess node) =>
        (await node.RunAsync("show", Model)).ExitCode == 0
            ? (await Swarm.GetHealthAsync(node, Model)).GetProperty("copies").GetProperty("counted").GetInt32() : 0;

    private static Task WaitForPeerAtAsync(DaemonProcess node, DaemonProcess other, string address) => Eventually.True(
        async () => (await node.AskAsync("peers")).GetProperty("peers").EnumerateArray().Any(
            p => p.GetProperty("node_id").GetString() == other.Id && p.GetProperty("connected").GetBoolean()
                && p.GetProperty("address").GetString()!.StartsWith($"{address}:", StringComparison.Ordinal)),
        _timeout, () => $"{node.Id} does not see {other.Id} at {address}\n{node.LogTail}\n{other.LogTail}");

    private static async Task<string> InviteAsync(DaemonProcess node) =>
        (await node.AskAsync("invite")).GetProperty("invite").GetString()!;

    private static string[] ParseAddresses(string invite) =>
        [.. NetworkInvite.Parse(invite, out _)!.Addresses.Select(a => a.Address.ToString())];

    private static async Task<NetworkId> GetNetworkIdAsync(DaemonProcess node)
    {
        var network = (await node.AskAsync("network", "show")).GetProperty("network");
        var text = network.GetProperty("network_id").GetString()!;
        Assert.True(NetworkId.TryParse(text, out var id), text);
        return id;
    }

    private static string CreateInvite(string address, NetworkId network) => new NetworkInvite(
        network, [new IPEndPoint(IPAddress.Parse(address), 6890)]).ToString();
}
