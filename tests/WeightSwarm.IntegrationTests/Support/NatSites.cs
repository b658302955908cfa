using System.Text.Json;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Daemons on a <see cref="NatInternet"/>, which share a hosts file in place of DNS.</summary>
internal sealed class NatSites : IAsyncDisposable
{
    public const string Model = "org/model";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly List<DaemonProcess> _daemons = [];

    public NatSites() => SetHosts("");

    public NatInternet Internet { get; } = new();

    public WorkFolder Work { get; } = new();

    /// <summary>Replaces the names that the daemons can resolve, given as lines of /etc/hosts.</summary>
    public void SetHosts(string lines) => File.WriteAllText(Work.At("hosts"), $"127.0.0.1 localhost\n{lines}\n");

    public async Task<DaemonProcess> StartAsync(DaemonStart start, params string[] options)
    {
        // `ip netns exec` gives the command its own mount namespace.
        string[] mount = ["sh", "-ec", "mount --bind \"$0\" /etc/hosts; exec \"$@\"", Work.At("hosts")];
        // No machine has this address. The default bootstrap nodes would cause DNS queries, which cannot be bound.
        start = start with { DhtNodes = ["45.250.1.1:6881"] };
        start = start with { Wrapper = [.. start.Wrapper, .. mount], Options = options };
        var daemon = await DaemonProcess.StartAsync(Work.At($"n{_daemons.Count}"), start);
        _daemons.Add(daemon);
        return daemon;
    }

    /// <summary>Creates a network with short timers, and returns the output of `invite`.</summary>
    public static async Task<JsonElement> CreateNetworkAsync(DaemonProcess founder, int copies = 2)
    {
        await founder.AskAsync("network", "create", "test", "--copies", $"{copies}", "--pace", "drill");
        return await founder.AskAsync("invite");
    }

    /// <summary>Joins with the output of `invite`, and returns the output of `network join`.</summary>
    public static Task<JsonElement> JoinAsync(DaemonProcess node, JsonElement invite, params string[] options) =>
        node.AskAsync(["network", "join", invite.GetProperty("invite").GetString()!, .. options]);

    public static List<string> GetStrings(JsonElement json, string name) =>
        [.. json.GetProperty(name).EnumerateArray().Select(item => item.GetString()!)];

    /// <summary>Adds a small model as <see cref="Model"/>, and returns its folder.</summary>
    public async Task<string> AddModelAsync(DaemonProcess node)
    {
        var folder = ModelFolder.Create(Work.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await node.AskAsync("add", folder, "--name", Model, "--licence", "MIT");
        return folder;
    }

    public Task DonateAsync(DaemonProcess node) =>
        node.AskAsync("donate", "100MB", Directory.CreateDirectory(Work.At($"donation-{node.Id}")).FullName);

    public Task WaitForCopiesAsync(DaemonProcess node, int copies) => UntilAsync(
        async () => (await Swarm.GetHealthAsync(node, Model)).GetProperty("copies").GetProperty("counted").GetInt32()
            >= copies,
        $"{copies} copies");

    public Task WaitForPeersAsync(DaemonProcess node, int count) => UntilAsync(
        async () => (await node.AskAsync("peers")).GetProperty("peers").EnumerateArray()
            .Count(peer => peer.GetProperty("connected").GetBoolean()) == count,
        $"{count} connected peers");

    /// <summary>Waits until a node's record has one endpoint, given as "IP GOSSIP-PORT TORRENT-PORT".</summary>
    public Task WaitForEndpointAsync(DaemonProcess node, string expected) => UntilAsync(
        async () => (await node.AskAsync("status")).GetProperty("endpoints").EnumerateArray()
            .Select(e => $"{e.GetProperty("ip")} {e.GetProperty("gossip_port")} {e.GetProperty("torrent_port")}")
            .SequenceEqual([expected]),
        $"the endpoint {expected}");

    public Task UntilAsync(Func<Task<bool>> condition, string expected) => Eventually.True(
        condition, _timeout, () => $"expected {expected}\n{string.Join("\n\n", _daemons.Select(d => d.LogTail))}");

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var work = Work;
        await using var internet = Internet;
        await Task.WhenAll(_daemons.Select(daemon => daemon.DisposeAsync().AsTask()));
    }
}
