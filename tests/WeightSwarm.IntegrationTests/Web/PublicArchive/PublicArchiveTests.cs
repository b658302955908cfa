using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web.PublicArchive;

/// <summary>A published network outlives its hub, and its mirror outlives the network.</summary>
public sealed class PublicArchiveTests
{
    private const string Model = "lab/Sharded-7B";
    private const int Founder = 1, Friend = 2, Visitor = 3, Subscriber = 4, Mirror = 5;
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(3);

    [NamespaceFact]
    public async Task Model_IsFetchedByOutsiders_AndSurvivesItsHubAndItsNetwork()
    {
        using var work = new WorkFolder();
        await using var machines = await PrivateInternet.CreateAsync(machines: 6);
        await machines.AssertClosedAsync();
        await using var dht = await StockDht.StartAsync(machines, ArchiveInternet.Servers);
        var internet = new ArchiveInternet(work, machines, dht);
        await using var web = await internet.StartWebServerAsync();
        await using var founder = await internet.StartDaemonAsync(Founder);
        await using var friend = await internet.StartDaemonAsync(Friend);
        var repository = new HubRepository(Model, ModelFolder.Create(work.At("hub"), seed: 1, shards: 3, 3_000_000));

        var original = await PreserveAsync(internet, repository, founder, friend);
        await founder.AskAsync("publish", internet.SiteFolder, "--url", ArchiveInternet.SiteUrl);
        var hash = original.GetProperty("info_hash_v1").GetString()!;
        await dht.WaitForAnnounceAsync(hash, Founder);

        var command = await ReadCommandAsync(internet, work);
        await RestoreAsVisitorAsync(internet, work.At("visitor"), command, repository);
        await SubscribeAsync(internet, work, dht, repository);

        await using var mirror = await internet.StartDaemonAsync(Mirror);
        await mirror.AskAsync("network", "create", "second");
        await mirror.AskAsync("donate", "1GB");
        await mirror.AskAsync("follow", ArchiveInternet.SiteUrl, "--yes");
        var mirrored = await WaitUntilHeldAsync(mirror);
        await founder.KillAsync();
        await friend.KillAsync();

        foreach (var field in new[] { "info_hash_v2", "revision", "origin", "extent", "licence" })
            Assert.Equal(original.GetProperty(field).GetString(), mirrored.GetProperty(field).GetString());
        var restored = await mirror.AskAsync("restore", Model, work.At("restored"));
        Assert.Equal(repository.Commit, restored.GetProperty("proof").GetProperty("commit").GetString());
        ModelFolder.AssertSame(repository.Folder, work.At("restored"));

        // Both networks share one swarm, so the first one's site still works.
        await dht.WaitForAnnounceAsync(hash, Mirror);
        await RestoreAsVisitorAsync(internet, work.At("later"), command, repository);
    }

    /// <summary>Adds the model from a hub that is then shut down, and waits for a second copy.</summary>
    private static async Task<JsonElement> PreserveAsync(
        ArchiveInternet internet, HubRepository repository, DaemonProcess founder, DaemonProcess friend)
    {
        await founder.AskAsync("network", "create", "first");
        await friend.AskAsync("network", "join", (await founder.AskAsync("invite")).GetProperty("invite").GetString()!);
        await founder.AskAsync("donate", "1GB");
        await friend.AskAsync("donate", "1GB");
        await using (var hub = await HubUnderTest.StartAsync(repository))
        await using (await internet.ConnectHubAsync(hub))
            await founder.AskAsync("add", Model, "--hub", ArchiveInternet.HubUrl);
        return await WaitUntilHeldAsync(friend);
    }

    private static async Task<JsonElement> WaitUntilHeldAsync(DaemonProcess node)
    {
        JsonElement[] models = [];
        await Eventually.True(
            async () => (models = [.. (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()]).Any(IsHeld),
            _timeout, () => $"{Model} is not held: {string.Join(' ', models)}\n{node.LogTail}");
        return Assert.Single(models);

        static bool IsHeld(JsonElement model) => model.GetProperty("state").GetString() == "active"
            && model.GetProperty("slices_held").GetInt32() == model.GetProperty("slices").GetInt32();
    }

    /// <summary>Follows the index's link to the model's page, and returns the command that it shows.</summary>
    private static async Task<string> ReadCommandAsync(ArchiveInternet internet, WorkFolder work)
    {
        async Task<string> GetAsync(string path) => (await internet.RunAsVisitorAsync(
            Visitor, work.At("browser"), $"curl --fail --silent {ArchiveInternet.SiteUrl}{path}")).Succeeded().Output;

        var page = await GetAsync(Regex.Match(await GetAsync(""), "href=\"(models/[^\"]+)\"").Groups[1].Value);
        var text = WebUtility.HtmlDecode(Regex.Replace(page, "<[^>]*>", ""));
        var command = Regex.Match(text, "weightswarm restore .*?#key=[a-z2-7]{52}'?");
        Assert.True(command.Success, page);
        return command.Value;
    }

    private static async Task RestoreAsVisitorAsync(
        ArchiveInternet internet, string folder, string command, HubRepository repository)
    {
        var result = (await internet.RunAsVisitorAsync(Visitor, folder, command)).Succeeded();

        Assert.Contains($"commit {repository.Commit}", result.Output, StringComparison.Ordinal);
        ModelFolder.AssertSame(repository.Folder, Assert.Single(Directory.GetFileSystemEntries(folder)));
    }

    private static async Task SubscribeAsync(
        ArchiveInternet internet, WorkFolder work, StockDht dht, HubRepository repository)
    {
        const string Feed = ArchiveInternet.SiteUrl + "feed.xml";
        await using var client = await QBittorrent.StartAsync(
            internet.GetWrapper(Subscriber), work.At("profile"), work.At("downloads"), dht.Addresses[0]);
        await client.CallAsync(
            "app/setPreferences", """json={"rss_processing_enabled":true,"rss_auto_downloading_enabled":true}""");
        await client.CallAsync(
            "rss/setRule", "ruleName=all", $$"""ruleDef={"enabled":true,"affectedFeeds":["{{Feed}}"]}""");
        await client.CallAsync("rss/addFeed", $"url={Feed}", "path=archive");

        var torrents = "";
        await Eventually.True(
            async () =>
            {
                torrents = (await client.CallAsync("torrents/info")).Output;
                return repository.Paths.All(path => work.At("downloads", repository.Commit, path) is var copy
                    && File.Exists(copy) && File.ReadAllBytes(copy).SequenceEqual(repository.Read(path)));
            },
            _timeout, () => $"qBittorrent has not fetched the model from the feed: {torrents}");
    }
}
