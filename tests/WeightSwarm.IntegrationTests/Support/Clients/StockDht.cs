using System.Net;
using System.Text;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>A DHT of stock nodes on one machine, large enough for Transmission to use.</summary>
internal sealed class StockDht(string[] addresses, ExternalProgram program) : IAsyncDisposable
{
    public const int Port = 6881;

    /// <summary>The nodes' IPv4 addresses.</summary>
    public IReadOnlyList<string> Addresses => addresses;

    /// <summary>A node to bootstrap from, as HOST:PORT.</summary>
    public string Bootstrap => $"{addresses[0]}:{Port}";

    public static async Task<StockDht> StartAsync(PrivateInternet internet, int machine, int nodes = 12)
    {
        var wrapper = internet.GetWrapper(machine);
        // libtorrent uses hardly more than one node of a /24, and bans that node if it sends 50 replies in ten seconds.
        var addresses = await internet.AddSubnetsAsync(machine, nodes);
        var program = ExternalProgram.Start(
            wrapper[0], [.. wrapper[1..], "/usr/bin/python3", StockClient.GetScriptPath("dht_crowd.py"), .. addresses]);
        await program.WaitForLineAsync("ready");
        return new StockDht(addresses, program);
    }

    /// <summary>Waits until a machine has announced an info-hash, given as 40 hex digits.</summary>
    public Task WaitForAnnounceAsync(string infoHash, int machine) =>
        program.WaitForLineAsync($"announced {infoHash} {PrivateInternet.V4(machine)}");

    /// <summary>Counts the announcements of an info-hash, given as 40 hex digits, that a machine has sent.</summary>
    public int CountAnnounces(string infoHash, int machine) =>
        program.Output.AsSpan().Count($"announced {infoHash} {PrivateInternet.V4(machine)}");

    /// <summary>
    /// Writes the nodes to Transmission's settings folder as saved ones, which it pings at most 3 s apart. It ignores
    /// the nodes in a .torrent, and searches only once it knows nine nodes, of which four have replied. From a
    /// bootstrap host it would query one random node about every 10 s, which can take minutes.
    /// </summary>
    public void SaveForTransmission(string home)
    {
        byte[] port = [Port >> 8, Port & 0xff];
        var nodes = addresses.SelectMany(node => IPAddress.Parse(node).GetAddressBytes().Concat(port)).ToArray();
        File.WriteAllBytes(
            Path.Combine(home, "dht.dat"),
            [.. Encoding.ASCII.GetBytes($"d5:nodes{nodes.Length}:"), .. nodes, .. "e"u8]);
    }

    public ValueTask DisposeAsync() => program.DisposeAsync();
}
