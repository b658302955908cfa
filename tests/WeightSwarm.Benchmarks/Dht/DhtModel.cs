using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Dht;

/// <summary>A simulated DHT of realistic size on one server of a closed internet (see dht_model.py).</summary>
internal sealed class DhtModel(PeerProcess process) : IAsyncDisposable
{
    /// <summary>Nodes to bootstrap from.</summary>
    public const string Bootstrap = "64.0.0.1:6881", BootstrapIPv6 = "[2a0e::1]:6881";

    private static readonly string[] _prefixes = ["64.0.0.0/3", "128.0.0.0/3", "2a0e::/16"];

    private readonly Dictionary<string, HashSet<string>> _keysByAddress = [];
    private int _linesRead;

    public PeerProcess Process => process;

    public static async Task<DhtModel> StartAsync(ShapedInternet internet, int site)
    {
        var machine = internet.AddServer(site);
        internet.EnableServerIPv6(site);
        foreach (var prefix in _prefixes) internet.RouteToServer(site, prefix);
        var process = new PeerProcess("/usr/sbin/ip", BenchDht.GetCommand(machine, "dht_model.py"));
        await process.WaitForLineAsync("ready");
        return new DhtModel(process);
    }

    /// <summary>Returns the keys, in hex, that an address has announced at any time. Thread-safe.</summary>
    public HashSet<string> ListKeys(string address)
    {
        lock (_keysByAddress)
        {
            foreach (var line in process.Lines.Skip(_linesRead))
            {
                _linesRead++;
                if (line.Split(' ') is not ["announced", var key, var from, _]) continue;
                if (!_keysByAddress.TryGetValue(from, out var keys)) _keysByAddress[from] = keys = [];
                keys.Add(key);
            }
            return [.. _keysByAddress.GetValueOrDefault(address) ?? []];
        }
    }

    /// <summary>Counts the seconds in which the model could not keep up, which distorts all results.</summary>
    public int CountLateSeconds() => process.Lines.Count(line => line == "late");

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
