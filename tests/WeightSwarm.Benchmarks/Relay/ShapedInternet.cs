using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Relay;

/// <summary>
/// A closed internet of network namespaces whose links have a fixed speed in both directions, or no limit if it is 0.
/// By default, homes without forwarded ports are behind symmetric NAT, which rules out hole punching.
/// </summary>
/// <param name="mbit">The speed of each link.</param>
/// <param name="queueMs">If set, only the uplinks are limited, each with a queue of this length.</param>
/// <param name="tcp">The machines' TCP congestion control; null for this machine's default.</param>
internal sealed class ShapedInternet(int mbit, int? queueMs = null, string? tcp = null) : IDisposable
{
    /// <summary>The private address of every machine that is behind a router.</summary>
    public const string HomeAddress = "192.168.1.2";

    private const string Backbone = "backbone";

    private readonly NetworkNamespaces _network = new();

    /// <summary>The burst of a limited uplink. At high speeds, a small one costs much CPU time.</summary>
    public int BurstKilobytes { get; init; } = 16;

    /// <summary>The namespace that forwards all traffic between sites. It exists once a site has been added.</summary>
    public string BackboneNamespace => _network.GetNamespace(Backbone);

    public static string GetServerAddress(int site) => $"45.{10 + site}.1.2";

    public static string GetServerIPv6Address(int site) => $"{GetIPv6Prefix(site)}:1::2";

    public static string GetHomeIPv6Address(int site) => $"{GetIPv6Prefix(site)}:2::2";

    /// <summary>Adds a machine with a public address, and returns its namespace.</summary>
    public string AddServer(int site)
    {
        Link(Backbone, $"server{site}", $"45.{10 + site}.1", isShaped: true);
        return _network.GetNamespace($"server{site}");
    }

    /// <summary>
    /// Adds a machine behind a router, and returns its namespace. A router that is not symmetric keeps source ports.
    /// </summary>
    public string AddHome(int site, bool symmetric = true)
    {
        Link(Backbone, $"router{site}", $"45.{10 + site}.1", isShaped: true);
        Wait(_network.EnableNatAsync($"router{site}", symmetric));
        Link($"router{site}", $"home{site}", "192.168.1", isShaped: false);
        return _network.GetNamespace($"home{site}");
    }

    /// <summary>
    /// Adds a machine behind a router that preserves source ports and forwards these TCP and UDP ports to it. Returns
    /// its namespace. The router has the site's server address.
    /// </summary>
    public string AddForwardedHome(int site, int[] ports, bool hasIPv6)
    {
        var (home, router) = (AddHome(site, symmetric: false), $"router{site}");
        var isForwarded = $"meta l4proto {{ tcp, udp }} th dport {{ {string.Join(", ", ports)} }}";
        Run(router, $"nft 'add rule ip home forwarded iifname wan {isForwarded} dnat to {HomeAddress}'");
        if (!hasIPv6) return home;
        var prefix = GetIPv6Prefix(site);
        AssignIPv6Subnet(Backbone, router, $"{prefix}:1");
        AssignIPv6Subnet(router, $"home{site}", $"{prefix}:2");
        Run(Backbone, $"ip route add {prefix}:2::/64 via {GetServerIPv6Address(site)}");
        // IPv6 needs no translation, but a home router's firewall still tracks every flow.
        Run(router, $$"""
            nft 'table ip6 home {
              chain through {
                type filter hook forward priority 0; {{isForwarded}} accept; iifname wan ct state new drop;
              }
            }'
            """);
        return home;
    }

    /// <summary>Gives a server its IPv6 address.</summary>
    public void EnableServerIPv6(int site) => AssignIPv6Subnet(Backbone, $"server{site}", $"{GetIPv6Prefix(site)}:1");

    /// <summary>Makes every address of an IPv4 or IPv6 prefix a server's own.</summary>
    public void RouteToServer(int site, string prefix)
    {
        var isIPv6 = prefix.Contains(':', StringComparison.Ordinal);
        Run($"server{site}", $"ip route add local {prefix} dev lo");
        Run(Backbone, $"ip route add {prefix} via {(isIPv6 ? GetServerIPv6Address(site) : GetServerAddress(site))}");
    }

    /// <summary>Runs a shell script on a home's router and returns its output.</summary>
    public Task<string> RunOnRouterAsync(int site, string script) => _network.RunAsync($"router{site}", script);

    /// <summary>Limits one home's uplink, with a queue of 200 ms.</summary>
    public void LimitUplink(int site, int uplinkMbit) =>
        Run($"router{site}", $"tc qdisc replace dev wan root tbf rate {uplinkMbit}mbit burst 16kb latency 200ms");

    /// <summary>Limits one server's line, with queues of 50 ms. A speed of 0 leaves that direction as it is.</summary>
    public void LimitServer(int site, int uplinkMbit, int downlinkMbit)
    {
        var server = $"server{site}";
        foreach (var (machine, link, speed) in new[] { (server, "wan", uplinkMbit), (Backbone, server, downlinkMbit) })
            if (speed > 0)
                Run(
                    machine,
                    $"tc qdisc replace dev {link} root tbf rate {speed}mbit burst {BurstKilobytes}kb latency 50ms");
    }

    public void Dispose() => Wait(_network.DisposeAsync().AsTask());

    private static void Wait(Task task) => task.GetAwaiter().GetResult();

    private static string GetIPv6Prefix(int site) => $"2a01:{10 + site}";

    private void AssignIPv6Subnet(string upstream, string machine, string subnet)
    {
        Run(upstream, "echo 1 >/proc/sys/net/ipv6/conf/all/forwarding");
        Run(upstream, $"ip addr add {subnet}::1/64 dev {machine} nodad");
        Run(machine, $"ip addr add {subnet}::2/64 dev wan nodad; ip route add default via {subnet}::1");
    }

    private void Run(string machine, string script) => Wait(_network.RunAsync(machine, script));

    private void Link(string upstream, string machine, string subnet, bool isShaped)
    {
        if (!_network.Contains(upstream)) Wait(_network.AddRouterAsync(upstream));
        Wait(_network.AddRouterAsync(machine));
        Wait(_network.LinkAsync(upstream, machine));
        Wait(_network.AssignSubnetAsync(upstream, machine, subnet));
        if (tcp is not null) Run(machine, $"ip route replace default via {subnet}.1 congctl {tcp}");
        if (!isShaped || mbit == 0) return;
        if (queueMs is not null)
            Run(
                machine, $"tc qdisc add dev wan root tbf rate {mbit}mbit burst {BurstKilobytes}kb latency {queueMs}ms");
        else
            foreach (var (name, device) in new[] { (upstream, machine), (machine, "wan") })
                Run(name, $"tc qdisc add dev {device} root tbf rate {mbit}mbit burst 128kb latency 20ms");
    }
}
