using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Relay;

/// <summary>A DHT of 24 stock libtorrent nodes on one server of a closed internet.</summary>
internal sealed class BenchDht(string machine, PeerProcess process) : IAsyncDisposable
{
    /// <summary>A node to bootstrap from.</summary>
    public const string Bootstrap = $"{FirstNode}:6881";

    private const string FirstNode = "46.1.1.1", Ip = "/usr/sbin/ip";
    private const int Nodes = 24;

    public static async Task<BenchDht> StartAsync(ShapedInternet internet, int site)
    {
        var (machine, backbone) = (internet.AddServer(site), internet.BackboneNamespace);
        // A lookup asks only one node of each subnet.
        string[] addresses = [.. Enumerable.Range(1, Nodes).Select(subnet => $"46.{subnet}.1.1")];
        foreach (var address in addresses)
            Command.GetOutput(Ip, "-n", machine, "addr", "add", $"{address}/8", "dev", "wan");
        var server = ShapedInternet.GetServerAddress(site);
        Command.GetOutput(Ip, "-n", backbone, "route", "add", "46.0.0.0/8", "via", server);
        Command.GetOutput(Ip, "-n", machine, "route", "add", "local", "47.0.0.0/8", "dev", "wan");
        Command.GetOutput(Ip, "-n", backbone, "route", "add", "blackhole", "47.0.0.0/8");
        var process = new PeerProcess(Ip, [.. GetCommand(machine, "dht_crowd.py"), .. addresses]);
        await process.WaitForLineAsync("ready");
        return new BenchDht(machine, process);
    }

    /// <summary>Announces up to 255 addresses that never answer, each in its own subnet, under a key in hex.</summary>
    public void AnnounceDead(string key, int count) => Command.GetOutput(Ip,
    [
        .. GetCommand(machine, "dht_announce.py"), FirstNode, key,
        .. Enumerable.Range(1, count).Select(subnet => $"47.{subnet}.1.1:6890"),
    ]);

    public Task WaitForAnnounceAsync(string key, int site) =>
        process.WaitForLineAsync($"announced {key} {ShapedInternet.GetServerAddress(site)}");

    public ValueTask DisposeAsync() => process.DisposeAsync();

    /// <summary>Returns the arguments of <c>ip</c> that run one of the integration tests' client scripts.</summary>
    public static string[] GetCommand(string machine, string script, [CallerFilePath] string here = "") =>
    [
        "netns", "exec", machine, "/usr/bin/python3",
        Path.Combine(Path.GetDirectoryName(here)!, "../../WeightSwarm.IntegrationTests/Support/Clients", script),
    ];
}
