using WeightSwarm.Tests.Support;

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

    private readonly NetworkNamespaces _network = new();

    /// <summary>The namespace that forwards all traffic between sites. It exists once a site has been added.</summary>
    public string BackboneNamespace => _network.GetNamespace(Backbone);

    public static string GetServerAddress(int site) => $"45.{10 + site}.1.2";

    /// <summary>Adds a machine with a public address, and returns its namespace.</summary>
    public string AddServer(int site)
    {
        Link(Backbone, $"server{site}", $"45.{10 + site}.1", isShaped: true);
        return _network.GetNamespace($"server{site}");
    }

    /// <summary>Adds a machine behind a router, and returns its namespace.</summary>
    public string AddHome(int site)
    {
        Link(Backbone, $"router{site}", $"45.{10 + site}.1", isShaped: true);
        Wait(_network.EnableNatAsync($"router{site}", symmetric: true));
        Link($"router{site}", $"home{site}", "192.168.1", isShaped: false);
        return _network.GetNamespace($"home{site}");
    }

    /// <summary>Limits one home's uplink, with a queue of 200 ms.</summary>
    public void LimitUplink(int site, int uplinkMbit) =>
        Run($"router{site}", $"tc qdisc replace dev wan root tbf rate {uplinkMbit}mbit burst 16kb latency 200ms");

    public void Dispose() => Wait(_network.DisposeAsync().AsTask());

    private static void Wait(Task task) => task.GetAwaiter().GetResult();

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
            Run(machine, $"tc qdisc add dev wan root tbf rate {mbit}mbit burst 16kb latency {queueMs}ms");
        else
            foreach (var (name, device) in new[] { (upstream, machine), (machine, "wan") })
                Run(name, $"tc qdisc add dev {device} root tbf rate {mbit}mbit burst 128kb latency 20ms");
    }
}
