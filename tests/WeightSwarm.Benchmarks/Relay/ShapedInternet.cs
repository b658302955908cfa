namespace WeightSwarm.Benchmarks.Relay;

/// <summary>
/// A closed internet of network namespaces whose links have a fixed speed in both directions, or no limit if it is 0.
/// Homes are behind symmetric NAT, which rules out hole punching.
/// </summary>
/// <param name="mbit">The speed of each link.</param>
/// <param name="queueMs">If set, only the uplinks are limited, each with a queue of this length.</param>
/// <param name="tcp">The machines' TCP congestion control; null for this machine's default.</param>
internal sealed class ShapedInternet(int mbit, int? queueMs = null, string? tcp = null) : IDisposable
{
    private const string Backbone = "backbone";

    private readonly List<string> _machines = [];

    /// <summary>The namespace that forwards all traffic between sites. It exists once a site has been added.</summary>
    public static string BackboneNamespace => GetNamespace(Backbone);

    public static string GetServerAddress(int site) => $"45.{10 + site}.1.2";

    /// <summary>Adds a machine with a public address, and returns its namespace.</summary>
    public string AddServer(int site)
    {
        Link(Backbone, $"server{site}", $"45.{10 + site}.1", isShaped: true);
        return GetNamespace($"server{site}");
    }

    /// <summary>Adds a machine behind a router, and returns its namespace.</summary>
    public string AddHome(int site)
    {
        Link(Backbone, $"router{site}", $"45.{10 + site}.1", isShaped: true);
        Run($"router{site}", """
            nft 'table ip home {
              chain out { type nat hook postrouting priority 100; oifname wan masquerade fully-random; }
              chain own { type filter hook input priority 0; iifname wan ct state new drop; }
            }'
            """);
        Link($"router{site}", $"home{site}", "192.168.1", isShaped: false);
        return GetNamespace($"home{site}");
    }

    /// <summary>Limits one home's uplink, with a queue of 200 ms.</summary>
    public static void LimitUplink(int site, int uplinkMbit) =>
        Run($"router{site}", $"tc qdisc replace dev wan root tbf rate {uplinkMbit}mbit burst 16kb latency 200ms");

    public void Dispose()
    {
        foreach (var machine in _machines) Command.GetOutput("/usr/sbin/ip", "netns", "del", GetNamespace(machine));
    }

    private static string GetNamespace(string machine) => $"wsb-{Environment.ProcessId:x}-{machine}";

    private static void Run(string machine, string script) =>
        Command.GetOutput("/usr/sbin/ip", "netns", "exec", GetNamespace(machine), "sh", "-ec", script);

    private void Link(string upstream, string machine, string subnet, bool isShaped)
    {
        foreach (var name in new[] { upstream, machine }.Except(_machines).ToList())
        {
            Command.GetOutput("/usr/sbin/ip", "netns", "add", GetNamespace(name));
            _machines.Add(name);
            Run(name, "ip link set lo up; echo 1 >/proc/sys/net/ipv4/ip_forward");
        }
        Run(upstream, $"""
            ip link add name {machine} type veth peer name wan netns {GetNamespace(machine)}
            ip addr add {subnet}.1/24 dev {machine}; ip link set {machine} up
            """);
        Run(machine, $"""
            ip addr add {subnet}.2/24 dev wan; ip link set wan up
            ip route add default via {subnet}.1 {(tcp is null ? "" : $"congctl {tcp}")}
            """);
        if (!isShaped || mbit == 0) return;
        if (queueMs is not null)
            Run(machine, $"tc qdisc add dev wan root tbf rate {mbit}mbit burst 16kb latency {queueMs}ms");
        else
            foreach (var (name, device) in new[] { (upstream, machine), (machine, "wan") })
                Run(name, $"tc qdisc add dev {device} root tbf rate {mbit}mbit burst 128kb latency 20ms");
    }
}
