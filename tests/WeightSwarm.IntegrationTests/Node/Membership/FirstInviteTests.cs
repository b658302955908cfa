using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Support.NatSites;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Nodes find each other without the DHT, and each home counts as a separate failure domain.</summary>
public sealed class FirstInviteTests
{
    private const string Name = "nas.example.org";

    [NamespaceFact]
    public async Task FirstInvite_OfServerWithContainerBridge_LetsHomeJoin()
    {
        await using var sites = new NatSites();
        var start = await sites.Internet.AddServerAsync(0);
        await sites.Internet.AddLinkedMachineAsync(NatInternet.GetHost(0), "docker0", "172.17.0");
        var server = await sites.StartAsync(start);
        var home = await sites.StartAsync(await sites.Internet.AddHomeAsync(1));

        var invite = await CreateNetworkAsync(server);

        Assert.Equal([$"{NatInternet.GetPublicAddress(0)}:6890"], GetStrings(invite, "addresses"));
        Assert.False(invite.TryGetProperty("warning", out _));
        Assert.True((await JoinAsync(home, invite)).GetProperty("reached").GetBoolean());
    }

    [NamespaceFact]
    public Task FirstInvite_BehindUpnpRouter_HasItsAddress() => JoinThroughMiniupnpdAsync(usesUpnp: true);

    [NamespaceFact]
    public Task FirstInvite_BehindNatPmpRouter_HasItsAddress() => JoinThroughMiniupnpdAsync(usesUpnp: false);

    [NamespaceFact]
    public async Task Invite_FromBehindNat_NamesPortsToForward_AndJoinWorksOnceForwarded()
    {
        await using var sites = new NatSites();
        var founder = await sites.StartAsync(
            await sites.Internet.AddHomeAsync(0),
            "--announce-gossip-port", "16890", "--announce-torrent-port", "16891");
        var friend = await sites.StartAsync(
            await sites.Internet.AddHomeAsync(1) with { Listen = NatInternet.LanAddress });

        var invite = await CreateNetworkAsync(founder);
        Assert.Contains("16890 (to 6890)", invite.GetProperty("warning").GetString(), StringComparison.Ordinal);
        var joined = await JoinAsync(friend, invite);
        Assert.False(joined.GetProperty("reached").GetBoolean());
        Assert.Equal([$"{NatInternet.LanAddress}:6890"], GetStrings(joined, "tried"));
        Assert.Contains(GetStrings(joined, "advice"), line => line.Contains("port 6890", StringComparison.Ordinal));
        (await friend.RunAsync("network", "join", invite.GetProperty("invite").GetString()!, "--at", "nas:0"))
            .Failed(2, "bad-address", "nas:0", "HOST:PORT");

        await sites.Internet.ForwardAsync(0, outside: 16890, inside: 6890);
        joined = await JoinAsync(friend, invite, "--at", $"{NatInternet.GetPublicAddress(0)}:16890");

        Assert.True(joined.GetProperty("reached").GetBoolean());
        await sites.WaitForEndpointAsync(founder, $"{NatInternet.GetPublicAddress(0)} 16890 16891");
        await sites.WaitForEndpointAsync(friend, $"{NatInternet.GetPublicAddress(1)} 0 6891");
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task Container_WithRemappedPorts_ReportsThemAsClosedUntilForwarded()
    {
        await using var sites = new NatSites();
        var server = await sites.StartAsync(await sites.Internet.AddServerAsync(0));
        var invite = await CreateNetworkAsync(server);
        await JoinAsync(await sites.StartAsync(await sites.Internet.AddServerAsync(1)), invite);
        var start = await sites.Internet.AddHomeAsync(2);
        var container = await sites.StartAsync(start with
        {
            Wrapper =
            [
                .. start.Wrapper, "env", "WEIGHTSWARM_CONTAINER=1",
                $"WEIGHTSWARM_INVITE={invite.GetProperty("invite")}",
                "WEIGHTSWARM_ANNOUNCE_GOSSIP_PORT=7890", "WEIGHTSWARM_ANNOUNCE_TORRENT_PORT=7891",
            ],
        });
        await sites.UntilAsync(async () => await FindClosedAsync() is not null, "ports-closed");
        var closed = (await FindClosedAsync())!;
        Assert.Contains("7890 (TCP) and 7891", closed.Text, StringComparison.Ordinal);
        Assert.Contains("-p 7890:6890 -p 7891:6891 -p 7891:6891/udp", closed.Remedy, StringComparison.Ordinal);

        await container.KillAsync();
        await sites.Internet.ForwardAsync(2, outside: 7890, inside: 6890);
        await sites.Internet.ForwardAsync(2, outside: 7891, inside: 6891);
        await container.RestartAsync();

        await sites.WaitForEndpointAsync(container, $"{NatInternet.GetPublicAddress(2)} 7890 7891");
        Assert.Null(await FindClosedAsync());

        async Task<ReportedProblem?> FindClosedAsync() =>
            ReportedProblem.ReadAll(await container.AskAsync("status")).FirstOrDefault(p => p.Name == "ports-closed");
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task HomesListeningOnSameLanAddress_CountSeparately()
    {
        await using var sites = new NatSites();
        List<DaemonProcess> homes = [];
        for (var site = 0; site < 3; site++)
        {
            var start = await sites.Internet.AddHomeAsync(site) with { Listen = NatInternet.LanAddress };
            await sites.Internet.ForwardAsync(site, outside: 16890, inside: 6890);
            await sites.Internet.ForwardAsync(site, outside: 16891, inside: 6891);
            homes.Add(await sites.StartAsync(
                start, "--announce-gossip-port", "16890", "--announce-torrent-port", "16891"));
        }
        var invite = await CreateNetworkAsync(homes[0], copies: 3);
        foreach (var home in homes.Skip(1))
        {
            await JoinAsync(home, invite, "--at", $"{NatInternet.GetPublicAddress(0)}:16890");
            await sites.DonateAsync(home);
        }
        await sites.AddModelAsync(homes[0]);

        await sites.WaitForCopiesAsync(homes[0], 3);
        await sites.WaitForEndpointAsync(homes[2], $"{NatInternet.GetPublicAddress(2)} 16890 16891");
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task ServerWithDynamicDns_IsFoundAfterEachMove()
    {
        const string Alias = "alias.example.org";
        await using var sites = new NatSites();
        sites.SetHosts($"{NatInternet.GetPublicAddress(0)} {Name}");
        var server = await sites.StartAsync(await sites.Internet.AddServerAsync(0), "--announce-host", Name);
        var invited = await sites.StartAsync(await sites.Internet.AddHomeAsync(1));
        var late = await sites.StartAsync(await sites.Internet.AddHomeAsync(2));
        var invite = await CreateNetworkAsync(server);
        Assert.Equal($"{Name}:6890", invite.GetProperty("at").GetString());
        await JoinAsync(invited, invite);
        await sites.WaitForPeersAsync(invited, 1);
        await sites.WaitForEndpointAsync(invited, $"{NatInternet.GetPublicAddress(1)} 0 6891");

        // The first home has only the name from the server's record.
        await MoveAsync("45.90.1", Name);
        await sites.WaitForEndpointAsync(server, "45.90.1.2 6890 6891");
        await WaitForConnectionAsync("45.90.1.2", site: 1);

        // The second has only a name that does not resolve yet. Both restart before the next move.
        Assert.False((await JoinAsync(late, invite, "--at", Alias)).GetProperty("reached").GetBoolean());
        foreach (var home in new[] { invited, late }) await home.KillAsync();
        await MoveAsync("45.91.1", $"{Name} {Alias}");
        foreach (var home in new[] { invited, late }) await home.RestartAsync();
        foreach (var home in new[] { invited, late }) await sites.WaitForPeersAsync(home, 1);

        async Task MoveAsync(string subnet, string names)
        {
            var host = NatInternet.GetHost(0);
            await sites.Internet.RunAsync(
                NatInternet.Backbone, $"ip addr flush dev {host}; ip addr add {subnet}.1/24 dev {host}");
            await sites.Internet.RunAsync(
                host, $"ip addr flush dev wan; ip addr add {subnet}.2/24 dev wan; ip route add default via {subnet}.1");
            sites.SetHosts($"{subnet}.2 {names}");
        }

        Task WaitForConnectionAsync(string address, int site) => sites.UntilAsync(
            async () => (await sites.Internet.RunAsync(NatInternet.GetHost(site), "ss -Htn state established"))
                .Contains($"{address}:6890", StringComparison.Ordinal),
            $"a connection to {address}");
    }

    private static async Task JoinThroughMiniupnpdAsync(bool usesUpnp)
    {
        Prerequisites.RequirePatchedEngine();
        await using var sites = new NatSites();
        var home = await sites.Internet.AddHomeAsync(0);
        await using var router = await Miniupnpd.StartAsync(sites, site: 0, usesUpnp);
        var founder = await sites.StartAsync(home);
        var friend = await sites.StartAsync(await sites.Internet.AddHomeAsync(1));
        await founder.WaitForLogAsync("forwards port 6890 for gossip");

        var invite = await CreateNetworkAsync(founder);

        Assert.Equal($"{NatInternet.GetPublicAddress(0)}:6890", GetStrings(invite, "addresses")[0]);
        Assert.False(invite.TryGetProperty("warning", out _));
        await JoinAsync(friend, invite);
        await sites.WaitForPeersAsync(friend, 1);
    }
}
