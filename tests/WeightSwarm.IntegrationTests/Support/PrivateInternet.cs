using System.Globalization;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Machines connected through one router over IPv4 and IPv6, each in its own subnet. Each is a network namespace with
/// no link to the host, so no packet can leave.
/// </summary>
internal sealed class PrivateInternet : IAsyncDisposable
{
    private const string Router = "router";

    private readonly NetworkNamespaces _network = new();
    private int _machineCount;

    private PrivateInternet()
    {
    }

    /// <summary>Creates a network with the given number of machines.</summary>
    public static async Task<PrivateInternet> CreateAsync(int machines)
    {
        var internet = new PrivateInternet();
        try
        {
            await internet.CreateRouterAsync();
            for (var machine = 0; machine < machines; machine++) await internet.AddMachineAsync();
            return internet;
        }
        catch
        {
            await internet.DisposeAsync();
            throw;
        }
    }

    /// <summary>A machine's IPv4 address.</summary>
    public static string V4(int machine) => $"{GetSubnet(machine)}.2";

    /// <summary>
    /// A machine's IPv6 address. It looks public, and each is a separate failure domain under the subnet rule.
    /// </summary>
    public static string V6(int machine) => Format($"2a77:{machine + 1}::2");

    /// <summary>Returns the prefix that runs a command on a machine.</summary>
    public string[] GetWrapper(int machine) => _network.GetWrapper(GetName(machine));

    /// <summary>The prefix that runs a command on the router, which is on every machine's subnet.</summary>
    public string[] RouterWrapper => _network.GetWrapper(Router);

    /// <summary>
    /// Options for a daemon on a machine: default ports, with the first machine as DHT bootstrap node.
    /// </summary>
    /// <param name="machine">The machine's index.</param>
    /// <param name="listen">The address to listen on; empty omits the option.</param>
    public DaemonStart Daemon(int machine, string listen = "0.0.0.0") => new()
    {
        Listen = listen,
        GossipPort = 6890,
        TorrentPort = 6891,
        HttpPort = 6892,
        Wrapper = GetWrapper(machine),
        DhtNodes = [$"{V4(0)}:6891"],
    };

    /// <summary>
    /// Blocks inbound TCP to a machine's default ports, as a NAT router without port forwarding does. Outbound
    /// connections still work. So does inbound UDP, which such routers allow once the machine has sent some.
    /// </summary>
    public async Task BlockTcpAsync(int machine)
    {
        foreach (var port in new[] { "6890", "6891" }) await BlockAsync(machine, "tcp", port);
    }

    /// <summary>Disables IPv6 on a machine, including loopback.</summary>
    public Task DisableIPv6Async(int machine) =>
        RunAsync(machine, "for all in /proc/sys/net/ipv6/conf/*/disable_ipv6; do echo 1 > $all; done");

    /// <summary>Replaces a machine's IPv6 address without adding a route to the new one.</summary>
    public Task ReplaceIPv6Async(int machine, string address) =>
        RunAsync(machine, $"ip addr del {V6(machine)}/64 dev wan; ip addr add {address}/64 dev wan nodad");

    /// <summary>Blocks inbound UDP to a machine's BitTorrent port.</summary>
    public Task BlockUdpAsync(int machine) => BlockAsync(machine, "udp", "6891");

    private Task<string> BlockAsync(int machine, string protocol, string port) => RunAsync(
        machine, $"ip xfrm policy add src 0.0.0.0/0 dst 0.0.0.0/0 proto {protocol} dport {port} dir in action block");

    /// <summary>Gives a machine up to 256 more IPv4 addresses, each in its own /24, and returns them.</summary>
    public async Task<string[]> AddSubnetsAsync(int machine, int count)
    {
        var prefix = Format($"10.{100 + machine}");
        string[] addresses = [.. Enumerable.Range(0, count).Select(subnet => Format($"{prefix}.{subnet}.2"))];
        await RunAsync(machine, string.Join("; ", addresses.Select(address => $"ip addr add {address}/24 dev wan")));
        await _network.RunAsync(Router, $"ip route add {prefix}.0.0/16 via {V4(machine)}");
        return addresses;
    }

    /// <summary>Moves a machine to a new address in an unused subnet.</summary>
    /// <returns>The new IPv4 address.</returns>
    public async Task<string> MoveAsync(int machine)
    {
        await RunAsync(machine, "ip addr flush dev wan");
        await _network.RunAsync(Router, $"ip addr flush dev {GetName(machine)}");
        await AssignAddressesAsync(machine, machine + 100);
        return V4(machine + 100);
    }

    /// <summary>Fails if the router has a route or link to any other network.</summary>
    public async Task AssertClosedAsync()
    {
        var routes = await _network.RunAsync(Router, "ip route show");
        Assert.DoesNotContain("default", routes, StringComparison.Ordinal);
        var links = await _network.RunAsync(Router, "ip -o link show");
        // Only loopback and one link per machine.
        Assert.Equal(_machineCount, links.Split('\n').Count(l => l.Contains(": n", StringComparison.Ordinal)));
        Assert.Equal(_machineCount + 1, links.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private async Task CreateRouterAsync()
    {
        await _network.AddRouterAsync(Router);
        await _network.RunAsync(Router, "echo 1 >/proc/sys/net/ipv6/conf/all/forwarding");
    }

    private async Task AddMachineAsync()
    {
        var machine = _machineCount++;
        await _network.AddMachineAsync(GetName(machine));
        await _network.LinkAsync(Router, GetName(machine));
        await AssignAddressesAsync(machine, machine);
    }

    private async Task AssignAddressesAsync(int machine, int subnet)
    {
        await _network.AssignSubnetAsync(Router, GetName(machine), GetSubnet(subnet));
        var router = Format($"2a77:{subnet + 1}::1");
        // Skip duplicate address detection, so that the address is usable immediately.
        await _network.RunAsync(Router, $"ip addr add {router}/64 dev {GetName(machine)} nodad");
        await RunAsync(machine, $"ip addr add {V6(subnet)}/64 dev wan nodad; ip -6 route replace default via {router}");
    }

    private Task<string> RunAsync(int machine, string script) => _network.RunAsync(GetName(machine), script);

    private static string GetName(int machine) => Format($"n{machine}");

    private static string GetSubnet(int machine) => Format($"10.77.{machine + 1}");

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
