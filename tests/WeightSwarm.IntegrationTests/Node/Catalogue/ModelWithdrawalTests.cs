using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>Withdrawn models stay visible and restorable, and only their holder's owner deletes them.</summary>
public sealed class ModelWithdrawalTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Withdrawal_StopsSeedingOnlyIfByFounder_AndNeverFinishesEarlierUnshare()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var (founder, curator) = (swarm[0], swarm[1]);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await founder.AskAsync("network", "curator", "add", curator.Id);
        await curator.WaitUntilCuratorAsync();
        await swarm.DonateAsync(0, "50MB");
        await swarm.AddAsync(1, folder, Model);
        await swarm.WaitForCopiesAsync(founder, Model, 2);
        byte[][] hashes = [await GetInfoHashAsync(founder), await GetInfoHashAsync(founder, "--v1")];
        await founder.AskAsync("unshare", Model);
        await founder.AskAsync("drain");

        await curator.AskAsync("withdraw", Model);
        await WaitForRemedyAsync();
        await WaitForSeedingAsync(true);

        await founder.AskAsync("withdraw", Model);
        await WaitForSeedingAsync(false);
        await founder.KillAsync();
        await founder.RestartAsync();
        await WaitForRemedyAsync();
        foreach (var node in swarm.Nodes) await AssertKeptAsync(node, folder, swarm.At($"restored-{node.Id}"));
        await WaitForSeedingAsync(false);

        await swarm.AddAsync(0, folder, Model);
        await WaitForSeedingAsync(true);
        Assert.Equal(0, await founder.GetReceivedBytesAsync());

        await founder.AskAsync("withdraw", Model);
        (await founder.RunAsync("unshare", Model)).Failed(1, "not-confirmed", "--yes", "last copy");
        await AssertKeptAsync(founder, folder, swarm.At("unconfirmed"));
        Assert.True((await founder.AskAsync("unshare", Model, "--yes")).GetProperty("bytes_deleted").GetInt64() > 0);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(swarm.GetDonation(0), "models")));
        Assert.Empty((await founder.AskAsync("ls")).GetProperty("models").EnumerateArray());
        await curator.AskAsync("unshare", Model, "--now");
        ModelFolder.AssertSame(swarm.At($"restored-{founder.Id}"), folder);

        Task WaitForRemedyAsync() => swarm.UntilAsync(
            async () => (await founder.RunAsync("drain", "show")).Output.Contains("--now"), "the --now hint");

        async Task WaitForSeedingAsync(bool seeds)
        {
            foreach (var node in swarm.Nodes)
                foreach (var hash in hashes)
                    await swarm.UntilAsync(async () => await IsSeedingAsync(node, hash) == seeds, $"seeding: {seeds}");
        }
    }

    [Fact]
    public async Task UnshareNow_WithMaxDeclineRules_DeclinesOnlyThatRevisionUntilAccepted()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 2, shards: 1, ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, folder, Model, "--revision", "one");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        for (var rule = 0; rule < ModelDeclineRule.MaxRules; rule++)
            await swarm[1].AskAsync("decline", "--name", $"x/{rule}");

        (await swarm[1].RunAsync("unshare", Model, "--now")).Failed(1, "not-confirmed", "--yes");
        var deleted = await swarm[1].AskAsync("unshare", Model, "--now", "--yes");
        Assert.Equal(1, deleted.GetProperty("other_copies").GetInt32());
        var models = Path.Combine(swarm.GetDonation(1), "models");
        Assert.Empty(Directory.GetDirectories(models));

        var second = ModelFolder.Create(swarm.At("second"), seed: 2, shards: 1, ModelFolder.MiB);
        ModelFolder.Write(second, "extra.bin", 1000, seed: 3);
        await swarm.AddAsync(0, second, Model, "--revision", "two");
        await swarm.WaitForCopiesAsync(swarm[1], $"{Model}@two", 2);
        Assert.Single(Directory.GetDirectories(models));

        await swarm[1].AskAsync("accept", deleted.GetProperty("rule").ToString());
        await swarm.WaitForCopiesAsync(swarm[1], $"{Model}@one", 2);
        (await swarm[1].RunAsync("unshare", Model, "--now")).Failed(2, "ambiguous");
        await swarm[1].AskAsync("unshare", $"{Model}@two", "--now", "--yes");
        await swarm[1].AskAsync("verify", $"{Model}@one");
    }

    [Fact]
    public async Task Metadata_IsServedByHash_OnlyWhileTheNetworkListsItsModel()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var node = await InProcessDaemon.StartAsync(swarm.At("other"));
        await node.AskAsync("network", "join", await swarm.InviteAsync());
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 4, shards: 1, ModelFolder.MiB), Model);
        using var store = NodeStore.Open(Directory.CreateDirectory(swarm.At("store")).FullName, TimeProvider.System);
        var hashes = Directory.GetFiles(Path.Combine(swarm[0].State, "content"), "*", SearchOption.AllDirectories)
            .Select(file => store.Content.Put(File.ReadAllBytes(file))).ToList();
        var server = new PeerMetadataServer(store, await node.GetInboxAsync(), gate: null!, throttle: null!);

        await swarm.UntilAsync(async () => await CountServedAsync() == 2, "the manifest and the .torrent");
        await swarm[0].AskAsync("withdraw", Model);
        await swarm.UntilAsync(async () => await CountServedAsync() == 0, "the withdrawal");

        async Task<int> CountServedAsync() => (await Task.WhenAll(hashes.Select(hash =>
        {
            var reply = new TaskCompletionSource<V1.Frame>();
            server.Serve(new V1.ContentGet { Hash = ByteString.CopyFrom(hash.ToArray()) }, reply.SetResult);
            return reply.Task;
        }))).Count(frame => frame.ContentPart.Total > 0);
    }

    private static async Task AssertKeptAsync(DaemonProcess node, string original, string target)
    {
        await node.AskAsync("verify", Model);
        var listed = Assert.Single((await node.AskAsync("ls")).GetProperty("models").EnumerateArray());
        Assert.Equal("withdrawn", listed.GetProperty("state").GetString());
        Assert.Equal(listed.GetProperty("slices").GetInt32(), listed.GetProperty("slices_held").GetInt32());
        await node.AskAsync("restore", Model, target);
        ModelFolder.AssertSame(original, target);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.HttpPort}") };
        Assert.Contains("withdrawn by the founder", await http.GetStringAsync(http.BaseAddress));
        using var file = await http.GetAsync(new Uri($"/{Model}/resolve/main/config.json", UriKind.Relative));
        Assert.Equal(HttpStatusCode.NotFound, file.StatusCode);
    }

    private static async Task<byte[]> GetInfoHashAsync(DaemonProcess node, params string[] options) =>
        Convert.FromHexString((await node.AskAsync(["show", Model, "--magnet", .. options]))
            .GetProperty("magnet").GetString()!.Split("btih:")[1][..40]);

    /// <summary>Whether the node completes a BitTorrent handshake for an info-hash.</summary>
    private static async Task<bool> IsSeedingAsync(DaemonProcess node, byte[] infoHash)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, node.TorrentPort);
        byte[] handshake = [19, .. "BitTorrent protocol"u8, .. new byte[8], .. infoHash, .. "-XX0000-withdrawal00"u8];
        try
        {
            await client.GetStream().WriteAsync(handshake);
            return await client.GetStream().ReadAsync(handshake) > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
