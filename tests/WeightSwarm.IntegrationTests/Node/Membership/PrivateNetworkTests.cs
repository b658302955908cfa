using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Whether outsiders can find the models of a private network.</summary>
public sealed class PrivateNetworkTests
{
    private const string Model = "org/model";

    /// <summary>
    /// The same files give the same torrent in both networks, so one lookup shows which node announces it.
    /// </summary>
    [NamespaceFact]
    public async Task Model_IsAnnouncedInDht_OnlyByPublicNetwork()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 4);
        await internet.AssertClosedAsync();
        await using var bootstrap = await DaemonProcess.StartAsync(work.At("n0"), internet.Daemon(0));
        await using var privateNode = await DaemonProcess.StartAsync(work.At("n1"), internet.Daemon(1));
        await using var publicNode = await DaemonProcess.StartAsync(work.At("n2"), internet.Daemon(2));
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 1, ModelFolder.MiB);

        Assert.True(await CreateAsync(privateNode, "--private"));
        var added = await AddAsync(privateNode, model);
        var hash = added.GetProperty("info_hash_v2").GetString()!;
        Assert.Equal("", await LookUpInDhtAsync(internet, hash, seconds: 20));

        Assert.False(await CreateAsync(publicNode));
        Assert.Equal(hash, (await AddAsync(publicNode, model)).GetProperty("info_hash_v2").GetString());
        Assert.Equal(PrivateInternet.V4(2), await LookUpInDhtAsync(internet, hash, seconds: 90));
    }

    private static async Task<bool> CreateAsync(DaemonProcess node, params string[] options) =>
        (await node.AskAsync(["network", "create", "test", "--copies", "1", "--pace", "drill", .. options]))
            .GetProperty("network").GetProperty("private").GetBoolean();

    private static async Task<JsonElement> AddAsync(DaemonProcess node, string folder) =>
        (await node.AskAsync("add", folder, "--name", Model, "--licence", "MIT")).GetProperty("model");

    /// <summary>The DHT key is the first 20 bytes of the v2 info-hash.</summary>
    private static async Task<string> LookUpInDhtAsync(PrivateInternet internet, string hash, int seconds)
    {
        string[] command = [
            .. internet.GetWrapper(3),
            .. DhtPeerLookup.BuildCommand($"{PrivateInternet.V4(0)}:6891", hash[..40], seconds)];
        return (await RunResult.RunAsync(command[0], command[1..])).Succeeded().Output.Trim();
    }
}
