using System.Globalization;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Machines connected through one router over IPv4 and IPv6, each in its own subnet. Each is a network namespace with
/// no link to the host, so no packet can leave.
/// </summary>
internal sealed class PrivateInternet : IAsyncDisposable
{
    private static int _count;

    private readonly string _router = $"wsr-{Environment.ProcessId:x}-{Interlocked.Increment(ref _count)}";
    private readonly List<string> _machines = [];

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
    public static string V4(int machine) => Format($"10.77.{machine + 1}.2");

    /// <summary>
    /// A machine's IPv6 address. It looks public, and each is a separate failure domain under the subnet rule.
    /// </summary>
    public static string V6(int machine) => Format($"2a77:{machine + 1}::2");

    /// <summary>Returns the prefix that runs a command on a machine.</summary>
    public string[] GetWrapper(int machine) => ["ip", "netns", "exec", _machines[machine]];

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
    public async Task DisableIPv6Async(int machine) => (await RunResult.RunAsync("ip", [
        "netns", "exec", _machines[machine], "sh", "-c",
        "for all in /proc/sys/net/ipv6/conf/*/disable_ipv6; do echo 1 > $all; done"])).Succeeded();

    /// <summary>Replaces a machine's IPv6 address without adding a route to the new one.</summary>
    public async Task ReplaceIPv6Async(int machine, string address)
    {
        await IpAsync("-n", _machines[machine], "addr", "del", $"{V6(machine)}/64", "dev", "wan");
        await IpAsync("-n", _machines[machine], "addr", "add", $"{address}/64", "dev", "wan", "nodad");
    }

    /// <summary>Blocks inbound UDP to a machine's BitTorrent port.</summary>
    public Task BlockUdpAsync(int machine) => BlockAsync(machine, "udp", "6891");

    private Task<RunResult> BlockAsync(int machine, string protocol, string port) =>
        IpAsync("-n", _machines[machine], "xfrm", "policy", "add", "src", "0.0.0.0/0", "dst", "0.0.0.0/0",
            "proto", protocol, "dport", port, "dir", "in", "action", "block");

    /// <summary>Moves a machine to a new address in an unused subnet.</summary>
    /// <returns>The new IPv4 address.</returns>
    public async Task<string> MoveAsync(int machine)
    {
        await IpAsync("-n", _machines[machine], "addr", "flush", "dev", "wan");
        await IpAsync("-n", _router, "addr", "flush", "dev", GetLinkName(machine));
        await AssignAddressesAsync(machine, machine + 100);
        return V4(machine + 100);
    }

    /// <summary>Fails if the router has a route or link to any other network.</summary>
    public async Task AssertClosedAsync()
    {
        var routes = await IpAsync("-n", _router, "route", "show");
        Assert.DoesNotContain("default", routes.Output, StringComparison.Ordinal);
        var links = await IpAsync("-n", _router, "-o", "link", "show");
        // Only loopback and one link per machine.
        Assert.Equal(_machines.Count, links.Output.Split('\n').Count(l => l.Contains(": n", StringComparison.Ordinal)));
        Assert.Equal(_machines.Count + 1, links.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var name in _machines.Append(_router)) await RunResult.RunAsync("ip", ["netns", "del", name]);
    }

    private async Task CreateRouterAsync()
    {
        await IpAsync("netns", "add", _router);
        await IpAsync("-n", _router, "link", "set", "lo", "up");
        foreach (var setting in new[] { "ipv4/ip_forward", "ipv6/conf/all/forwarding" })
            (await RunResult.RunAsync("ip",
                ["netns", "exec", _router, "sh", "-c", $"echo 1 > /proc/sys/net/{setting}"])).Succeeded();
    }

    private async Task AddMachineAsync()
    {
        var machine = _machines.Count;
        var name = Format($"{_router}-{machine}");
        _machines.Add(name);
        await IpAsync("netns", "add", name);
        await IpAsync("-n", name, "link", "set", "lo", "up");
        await IpAsync("-n", _router, "link", "add", "name", GetLinkName(machine), "type", "veth",
            "peer", "name", "wan", "netns", name);
        await IpAsync("-n", _router, "link", "set", GetLinkName(machine), "up");
        await IpAsync("-n", name, "link", "set", "wan", "up");
        await AssignAddressesAsync(machine, machine);
    }

    private async Task AssignAddressesAsync(int machine, int subnet)
    {
        var (v4, v6) = (Format($"10.77.{subnet + 1}.1"), Format($"2a77:{subnet + 1}::1"));
        await IpAsync("-n", _router, "addr", "add", $"{v4}/24", "dev", GetLinkName(machine));
        // Skip duplicate address detection, so that the address is usable immediately.
        await IpAsync("-n", _router, "addr", "add", $"{v6}/64", "dev", GetLinkName(machine), "nodad");
        await IpAsync("-n", _machines[machine], "addr", "add", $"{V4(subnet)}/24", "dev", "wan");
        await IpAsync("-n", _machines[machine], "addr", "add", $"{V6(subnet)}/64", "dev", "wan", "nodad");
        await IpAsync("-n", _machines[machine], "route", "replace", "default", "via", v4);
        await IpAsync("-n", _machines[machine], "-6", "route", "replace", "default", "via", v6);
    }

    private static string GetLinkName(int machine) => Format($"n{machine}");

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static async Task<RunResult> IpAsync(params string[] arguments) =>
        (await RunResult.RunAsync("ip", arguments)).Succeeded();
}
