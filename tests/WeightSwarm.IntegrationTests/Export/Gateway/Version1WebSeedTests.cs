using System.Text;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>aria2 asks a web seed for a torrent's padding files, which a hub does not have.</summary>
public sealed class Version1WebSeedTests
{
    private const string WebSeeds = "8:url-listl";

    [Fact]
    public async Task Aria2_FinishesAPublishedTorrent_FromEachOfItsWebSeedsAlone()
    {
        var port = ExternalProgram.FindFreePort();
        await using var swarm = await Swarm.StartAsync(
            nodes: 1, copies: 1, start: new() { Options = ["--local-origins", "--gateway-port", $"{port}"] });
        await swarm.DonateAsync(0, "100MB");
        var padded = new HubRepository("org/padded", ModelFolder.Create(swarm.At("padded"), 1, shards: 2, 2_500_000));
        ModelFolder.Write(swarm.At("single"), "weights.bin", 2_500_000, seed: 2);
        var single = new HubRepository("org/single", swarm.At("single"));
        await using var hub = await HubUnderTest.StartAsync(padded, single);

        foreach (var (model, expectedSeeds) in new[] { (padded, 1), (single, 2) })
        {
            var added = await swarm[0].AskAsync("add", model.Name, "--hub", hub.Url, "--force");
            var id = added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
            var (head, seeds) = await PublishAsync(swarm, id, $"http://127.0.0.1:{port}");
            foreach (var (number, seed) in seeds.Index())
            {
                var folder = swarm.At($"{id}-{number}");
                await DownloadAsync($"{head}{WebSeeds}{seed.Length}:{seed}ee", folder);
                Assert.Subset(
                    ModelFolder.Fingerprint(Path.Combine(folder, model.Commit)).ToHashSet(),
                    ModelFolder.Fingerprint(model.Folder).ToHashSet());
            }

            Assert.Equal(expectedSeeds, seeds.Count);
            var magnet = (await swarm[0].RunAsync("show", model.Name, "--magnet", "--v1")).Succeeded().Output;
            Assert.Equal(model == single, magnet.Contains(Uri.EscapeDataString(hub.Url), StringComparison.Ordinal));
        }
    }

    /// <summary>Returns a model's published v1 torrent up to its web seeds, in Latin-1, and those web seeds.</summary>
    private static async Task<(string Head, List<string> Seeds)> PublishAsync(Swarm swarm, string id, string gateway)
    {
        var (file, torrent) = (swarm.At("site", "models", id, "model-v1.torrent"), "");
        await swarm.UntilAsync(
            async () =>
            {
                await swarm[0].AskAsync("publish", swarm.At("site"), "--gateway", gateway);
                torrent = File.Exists(file) ? await File.ReadAllTextAsync(file, Encoding.Latin1) : "";
                return torrent.Contains(gateway, StringComparison.Ordinal);
            },
            "the gateway to serve the model");
        var parts = torrent.Split(WebSeeds);
        return (parts[0], [.. Regex.Split(parts[1][..^2], @"\d+:(?=http:)").Skip(1)]);
    }

    private static async Task DownloadAsync(string torrent, string folder)
    {
        await File.WriteAllTextAsync($"{folder}.torrent", torrent, Encoding.Latin1);
        await using var aria2 = ExternalProgram.Start(
            "aria2c", "--no-conf", "--enable-dht=false", "--enable-dht6=false", "--interface=127.0.0.1",
            "--disable-ipv6", "--no-proxy=127.0.0.1,localhost", "--async-dns=false", "--seed-time=0",
            "--bt-stop-timeout=30", $"--dir={folder}", $"{folder}.torrent");
        await aria2.WaitForExitAsync();
    }
}
