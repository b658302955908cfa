using System.Globalization;
using WeightSwarm.IntegrationTests.Support;
using static WeightSwarm.IntegrationTests.Support.NatSites;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>A daemon that listens on a VPN never sends through the home's own connection.</summary>
public sealed class VpnBindingTests
{
    private const string Exit = "exit";

    private static readonly string _home = NatInternet.GetHost(1);

    [NamespaceFact]
    public async Task InterfaceMissingAtStart_PausesThenTransfersOnlyThroughIt()
    {
        await using var sites = new NatSites();
        var (server, home) = await StartAsync(sites, listen: "vpn");
        var invite = await CreateNetworkAsync(server);
        var model = await sites.AddModelAsync(server);

        Assert.False((await JoinAsync(home, invite)).GetProperty("reached").GetBoolean());
        Assert.True(await IsPausedAsync(home));
        await home.AskAsync("notify", "add", $"http://{NatInternet.GetPublicAddress(0)}:8080/hook");
        var notified = await home.RunAsync("notify", "test");
        Assert.Contains("bound to vpn", notified.Output + notified.Error, StringComparison.Ordinal);
        await sites.DonateAsync(home);

        // The VPN's route is less preferred than the home's, so a socket with only its address would avoid it.
        await ConnectVpnAsync(sites, "10.8.0.2", route: "default metric 100");
        await sites.WaitForCopiesAsync(server, 2);
        // The restore's engine can only get the data from the daemon's own engine, over loopback.
        await server.KillAsync();
        await home.AskAsync("restore", Model, sites.Work.At("restored"));

        ModelFolder.AssertSame(model, sites.Work.At("restored"));
        await AssertNoLeakAsync(sites);
    }

    [NamespaceFact]
    public Task InterfaceDeleted_ResumesWithAnotherAddress() =>
        InterruptAsync("vpn", "ip link del vpn", sites => ConnectVpnAsync(sites, "10.8.0.3", "0.0.0.0/1"));

    [NamespaceFact]
    public Task InterfaceDownButKeepingItsAddress_SendsNothing() =>
        InterruptAsync("10.8.0.2", "ip link set vpn down", ResumeVpnAsync);

    [NamespaceFact]
    public async Task TransferInterruptedByOutage_Continues()
    {
        await using var sites = new NatSites();
        var (server, home) = await StartAsync(sites, listen: "vpn");
        await ConnectVpnAsync(sites, "10.8.0.2", "0.0.0.0/1");
        await home.AskAsync("limits", "set", "--down", "100kB/s");
        await JoinAsync(home, await CreateNetworkAsync(server));
        await sites.DonateAsync(home);
        await sites.AddModelAsync(server);
        // The daemon's HTTP port is not reachable from outside its namespace.
        await sites.UntilAsync(async () => await CountVpnBytesAsync() > 300_000, "a transfer");

        await sites.Internet.RunAsync(_home, "ip link set vpn down");
        await sites.UntilAsync(() => IsPausedAsync(home), "a pause");
        Assert.Equal(0, await Swarm.CountSlicesAsync(home));
        await home.AskAsync("limits", "clear");
        await ResumeVpnAsync(sites);

        await sites.WaitForCopiesAsync(server, 2);
        await AssertNoLeakAsync(sites);

        async Task<long> CountVpnBytesAsync() => long.Parse(
            await sites.Internet.RunAsync(_home, "cat /sys/class/net/vpn/statistics/rx_bytes"),
            CultureInfo.InvariantCulture);
    }

    private static async Task InterruptAsync(string listen, string interruption, Func<NatSites, Task> resume)
    {
        await using var sites = new NatSites();
        var (server, home) = await StartAsync(sites, listen);
        await ConnectVpnAsync(sites, "10.8.0.2", "0.0.0.0/1");
        // Without uTP the transfer needs TCP, whose sockets are bound separately.
        await sites.Internet.RunAsync(
            Exit,
            "nft 'table ip tcp_only { chain sent { type filter hook forward priority 0; ip protocol udp drop; }; }'");
        await JoinAsync(home, await CreateNetworkAsync(server));
        await sites.DonateAsync(home);
        await sites.WaitForPeersAsync(server, 1);

        await sites.Internet.RunAsync(_home, interruption);
        await sites.AddModelAsync(server);
        await sites.UntilAsync(() => IsPausedAsync(home), "a pause");
        await sites.WaitForPeersAsync(server, 0);
        Assert.Equal(0, await Swarm.CountSlicesAsync(home));

        await resume(sites);
        await sites.WaitForCopiesAsync(server, 2);
        // The copy uses outgoing connections, so it can finish before the listener has noticed the interface.
        await sites.UntilAsync(ListensOnBothPortsAsync, "both ports to accept connections again");
        await AssertNoLeakAsync(sites);

        async Task<bool> ListensOnBothPortsAsync()
        {
            var sockets = await sites.Internet.RunAsync(_home, "ss -Htln src 10.8.0.0/24");
            return sockets.Contains("%vpn:6890", StringComparison.Ordinal)
                && sockets.Contains("%vpn:6891", StringComparison.Ordinal);
        }
    }

    private static async Task<(DaemonProcess Server, DaemonProcess Home)> StartAsync(NatSites sites, string listen)
    {
        var (server, home) = (await sites.Internet.AddServerAsync(0), await sites.Internet.AddHomeAsync(1));
        await sites.Internet.AddLinkedMachineAsync(NatInternet.Backbone, Exit, "45.77.1");
        await sites.Internet.RunAsync(
            Exit,
            "nft 'table ip vpn { chain out { type nat hook postrouting priority 100; oifname wan masquerade; }; }'");
        await sites.Internet.RunAsync(NatInternet.GetRouter(1), """
            nft 'table ip leaks {
              chain sent { type filter hook forward priority 0; counter; }
            }'
            """);
        return (await sites.StartAsync(server), await sites.StartAsync(home with { Listen = listen }));
    }

    private static async Task ConnectVpnAsync(NatSites sites, string address, string route)
    {
        await sites.Internet.RunAsync(Exit, $"""
            ip link add name home type veth peer name vpn netns {sites.Internet.GetNamespace(_home)}
            ip addr add 10.8.0.1/24 dev home; ip link set home up
            """);
        await sites.Internet.RunAsync(_home, $"""
            for scope in all vpn; do echo 0 >/proc/sys/net/ipv4/conf/$scope/rp_filter; done
            ip addr add {address}/24 dev vpn; ip link set vpn up; ip route add {route} via 10.8.0.1
            """);
    }

    // Nothing may arrive before the route is back, because the kernel's own replies follow the routing table.
    private static async Task ResumeVpnAsync(NatSites sites)
    {
        await sites.Internet.RunAsync(Exit, "ip link set home down");
        await sites.Internet.RunAsync(_home, "ip link set vpn up; ip route add 0.0.0.0/1 via 10.8.0.1");
        await sites.Internet.RunAsync(Exit, "ip link set home up");
    }

    private static async Task<bool> IsPausedAsync(DaemonProcess node) =>
        (await node.RunAsync("status")).Succeeded().Output.Contains("interface-down", StringComparison.Ordinal);

    private static async Task AssertNoLeakAsync(NatSites sites) => Assert.Contains(
        "packets 0 ", await sites.Internet.RunAsync(NatInternet.GetRouter(1), "nft list table ip leaks"),
        StringComparison.Ordinal);
}
