using System.Globalization;
using System.Text.Json;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Daemons with default options on a <see cref="NatInternet"/>, in a network with default rules except for drill
/// timings and two copies. A daemon's index is its site number, and the first one is the founder.
/// </summary>
internal sealed class FriendsNetwork : IAsyncDisposable
{
    public const string Model = "org/model";

    public NatInternet Internet { get; } = new();
    public Swarm Swarm { get; } = new();

    /// <summary>Further options for <c>network create</c>.</summary>
    public string[] Rules { get; init; } = [];

    /// <summary>The folder with the model's original files.</summary>
    public string Original => Swarm.At("original");

    public DaemonProcess this[int site] => Swarm[site];

    /// <summary>Starts the daemons, and has each of the others join with the founder's first invite.</summary>
    public async Task StartAsync(params DaemonStart[] sites)
    {
        foreach (var site in sites) await Swarm.AddNodesAsync(1, site);
        await this[0].AskAsync(["network", "create", "friends", "--copies", "2", "--pace", "drill", .. Rules]);
        await Swarm.JoinAsync(Swarm.Nodes.Skip(1));
    }

    /// <summary>Adds the model at a site, and waits until every node knows of that copy.</summary>
    public async Task AddModelAsync(int site, int mebibytes)
    {
        if (site != 0)
        {
            await this[0].AskAsync("network", "curator", "add", this[site].Id);
            await this[site].WaitUntilCuratorAsync();
        }
        ModelFolder.Create(Original, seed: 1, shards: 2, mebibytes * ModelFolder.MiB / 2);
        await Swarm.AddAsync(site, Original, Model);
        foreach (var node in Swarm.Nodes) await Swarm.WaitForCopiesAsync(node, Model, 1);
    }

    /// <summary>Waits until a site stores the whole model, which has one slice.</summary>
    public Task WaitUntilHeldAsync(int site) => Swarm.UntilAsync(
        async () => await Swarm.CountSlicesAsync(this[site]) == 1, $"site {site} to hold the model", Model);

    /// <summary>Waits until a site has learnt that nobody can dial it.</summary>
    public Task WaitUntilBehindNatAsync(int site) => Swarm.UntilAsync(
        async () => (await this[site].AskAsync("status")).GetProperty("endpoints").EnumerateArray().ToList() is
            [_, ..] endpoints && endpoints.All(endpoint => endpoint.GetProperty("gossip_port").GetInt32() == 0),
        $"site {site} to know that it is behind NAT");

    /// <summary>Restores the model at a site and compares it with the original.</summary>
    public async Task RestoreAsync(int site)
    {
        var target = Swarm.At($"restored-{Guid.NewGuid():N}");
        var result = await this[site].RunAsync("restore", Model, target);
        Assert.True(result.ExitCode == 0, $"{result}\n{this[site].LogTail}");
        ModelFolder.AssertSame(Original, target);
    }

    /// <summary>Returns all bytes that a site's machine has sent, as the kernel counts them.</summary>
    public async Task<long> GetSentBytesAsync(int site) => long.Parse(
        await Internet.RunAsync(NatInternet.GetHost(site), "cat /sys/class/net/wan/statistics/tx_bytes"),
        CultureInfo.InvariantCulture);

    /// <summary>Returns another site's entry in the output of one site's <c>peers</c>.</summary>
    public async Task<JsonElement> GetPeerAsync(int site, int other) =>
        (await this[site].AskAsync("peers")).GetProperty("peers").EnumerateArray()
        .Single(peer => peer.GetProperty("node_id").GetString() == this[other].Id);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Swarm.DisposeAsync();
        await Internet.DisposeAsync();
    }
}
