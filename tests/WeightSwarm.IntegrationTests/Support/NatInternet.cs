using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// A closed internet of servers and of homes behind routers without UPnP. Every machine is a network namespace, and
/// none has a link to the host, so the 45.x.y.z addresses only look public. There is no DHT and no DNS.
/// </summary>
internal sealed class NatInternet : IAsyncDisposable
{
    /// <summary>The LAN address of the machine in every home.</summary>
    public const string LanAddress = "192.168.1.2";

    /// <summary>The machine that routes between all public addresses.</summary>
    public const string Backbone = "backbone";

    private readonly NetworkNamespaces _network = new();

    /// <summary>Returns the public address of a site's server or router.</summary>
    public static string GetPublicAddress(int site) => $"{GetSubnet(site)}.2";

    /// <summary>Returns the name of the machine that runs a site's daemon.</summary>
    public static string GetHost(int site) => $"host{site}";

    /// <summary>Returns the name of a home's router.</summary>
    public static string GetRouter(int site) => $"router{site}";

    /// <summary>Adds a machine with a public address and no firewall. Sites are numbered from 0 to 200.</summary>
    public async Task<DaemonStart> AddServerAsync(int site)
    {
        await AddLinkedMachineAsync(Backbone, GetHost(site), GetSubnet(site));
        return GetDefaultDaemon(GetHost(site));
    }

    /// <summary>
    /// Adds a machine behind a router that drops incoming connections. A symmetric router picks a random outside port
    /// for each destination, which defeats hole punching; the others keep the inside port.
    /// </summary>
    public async Task<DaemonStart> AddHomeAsync(int site, bool symmetric = false)
    {
        await AddLinkedMachineAsync(Backbone, GetRouter(site), GetSubnet(site));
        await _network.EnableNatAsync(GetRouter(site), symmetric);
        await AddLinkedMachineAsync(GetRouter(site), GetHost(site), "192.168.1");
        return GetDefaultDaemon(GetHost(site));
    }

    /// <summary>Forwards a TCP and UDP port of a home's router to its machine.</summary>
    public Task ForwardAsync(int site, int outside, int inside) => RunAsync(
        GetRouter(site),
        $"nft 'add rule ip home forwarded iifname wan meta l4proto {{ tcp, udp }} th dport {outside} " +
        $"dnat to {LanAddress}:{inside}'");

    /// <summary>Adds a machine with the address SUBNET.2 on its interface "wan", and a default route.</summary>
    public async Task AddLinkedMachineAsync(string upstream, string machine, string subnet)
    {
        if (!_network.Contains(upstream)) await AddMachineAsync(upstream);
        await AddMachineAsync(machine);
        await _network.LinkAsync(upstream, machine);
        await _network.AssignSubnetAsync(upstream, machine, subnet);
    }

    /// <summary>Adds a machine that has only loopback.</summary>
    public async Task AddMachineAsync(string machine)
    {
        await _network.AddRouterAsync(machine);
        await RunAsync(machine, "[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6");
    }

    /// <summary>Runs a shell script on a machine and returns its output. Fails the test if a command fails.</summary>
    public async Task<string> RunAsync(string machine, string script) =>
        (await RunResult.RunAsync("ip", ["netns", "exec", GetNamespace(machine), "sh", "-ec", script]))
        .Succeeded().Output;

    /// <summary>Returns the options of a daemon that runs on a machine with the default address and ports.</summary>
    public DaemonStart GetDefaultDaemon(string machine) => new()
    {
        Listen = "",
        GossipPort = 6890,
        TorrentPort = 6891,
        HttpPort = 6892,
        Wrapper = _network.GetWrapper(machine),
    };

    public string GetNamespace(string machine) => _network.GetNamespace(machine);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private static string GetSubnet(int site) => $"45.{10 + site}.1";
}
