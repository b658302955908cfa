using System.Xml.Linq;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using WeightSwarm.Web.Publishing;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>The files that <c>publish</c> writes, and those that it leaves alone.</summary>
public sealed class PublishTests : IDisposable
{
    private readonly WorkFolder _folder = new();

    private string Site => _folder.At("www", "site");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Site_IsIncrementalAndRepaired_AndRevealsNoMember()
    {
        await using var node = await StartAsync();
        var id = await AddAsync(node, 1, "--origin", "http://nas.lan/home/alice/");
        await SyntheticCatalogue.HoldModelsAsync(node, 0, 1);
        var first = await node.AskAsync("publish", Site);
        Assert.Equal(1, first.GetProperty("models_without_metadata").GetInt32());
        Assert.All(ReadEnclosures("feed.xml"), url => Assert.StartsWith("magnet:?", url, StringComparison.Ordinal));
        Assert.All(ReadCatalogue().Models, model => Assert.Empty(model.Entry.Origin));
        var swarm = (await node.GetInboxAsync()).Current!;
        var invite = (await node.AskAsync("invite")).GetProperty("invite").GetString()!;
        var text = string.Concat(Directory.GetFiles(Site, "*", SearchOption.AllDirectories).Select(File.ReadAllText));
        string[] secrets = ["nas.lan", "127.0.0", _folder.Path, $"{swarm.Network}", $"{swarm.Self}", invite];
        foreach (var secret in secrets) Assert.DoesNotContain(secret, text, StringComparison.Ordinal);

        await PublishAsync(node, "--url", "https://example.org/a/b", "--invite");
        Assert.Contains(invite, File.ReadAllText($"{Site}/index.html"), StringComparison.Ordinal);
        // The invite leaves the index and the catalogue.
        Assert.Equal(2, await PublishAsync(node));
        Assert.Equal([$"https://example.org/a/b/models/{id}/model-v1.torrent"], ReadEnclosures("feed-v1.xml"));
        File.WriteAllText($"{Site}/weightswarm_1_amd64.deb", "");
        Assert.Equal(1, await PublishAsync(node));
        Assert.Equal(0, await PublishAsync(node));

        File.Delete($"{Site}/models/{id}/manifest.pb");
        File.WriteAllText($"{Site}/models/{id}/model.torrent", "damaged");
        File.WriteAllText($"{Site}/catalogue.json", "damaged");
        Assert.Equal(3, await PublishAsync(node));

        File.Delete($"{Site}/{SiteFolder.RecordName}");
        File.WriteAllText($"{Site}/models/{id}/notes.txt", "mine");
        await node.AskAsync("withdraw", "lab/m1");
        await PublishAsync(node);
        Assert.Equal([$"{Site}/models/{id}/notes.txt"], Directory.GetFiles($"{Site}/models/{id}"));
        Assert.Equal("acme/m-0", Assert.Single(ReadCatalogue().Models).Entry.Model);
    }

    [Fact]
    public async Task Gateways_AreInEveryLink_UntilTheyAreRemoved()
    {
        await using var node = await StartAsync();
        var id = await AddAsync(node, 1);
        (await node.RunAsync("publish", Site, "--gateway", "https://me:secret@example.org/")).Failed(2, "bad-url");
        string[] gateways = ["https://a.example.org/files", "http://b.example.org"];

        await PublishAsync(
            node, "--keep", "--url", "https://example.org/", "--gateway", gateways[0] + "/", "--gateway", gateways[1]);
        await PublishAsync(node);

        Assert.Equal(gateways, ReadCatalogue().Gateways.Select(gateway => $"{gateway}"));
        Assert.Equal([$"https://example.org/models/{id}/model-hybrid.torrent"], ReadEnclosures("feed.xml"));
        var (model, page) = (ReadCatalogue().Models[0], File.ReadAllText($"{Site}/models/{id}/index.html"));
        string[] links =
        [
            model.Magnet, model.Version1Magnet,
            (await node.AskAsync("show", "lab/m1", "--magnet")).GetProperty("magnet").GetString()!,
            File.ReadAllText($"{Site}/models/{id}/model-hybrid.torrent"),
            File.ReadAllText($"{Site}/models/{id}/model-v1.torrent"),
        ];
        foreach (var gateway in gateways)
        {
            Assert.Contains($"href=\"{gateway}/seed/{id}/lab--m1/config.json\" rel=\"nofollow\"", page);
            Assert.Contains(
                $"HF_ENDPOINT={gateway} HF_HUB_DISABLE_IMPLICIT_TOKEN=1 HF_HUB_DISABLE_XET=1 " +
                "hf download lab/m1 --revision ",
                page);
            Assert.All(links, link => Assert.Contains(
                $"{gateway}/seed/{id}/", Uri.UnescapeDataString(link), StringComparison.Ordinal));
        }

        await PublishAsync(node, "--gateway", "");
        Assert.Empty(ReadCatalogue().Gateways);
        Assert.DoesNotContain("a.example.org", ReadCatalogue().Models[0].Magnet, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Page_StartsWithWhatTheModelIs_AndItsCardIsRenderedOnce()
    {
        await using var node = await StartAsync();
        ModelFolder.Write(_folder.At("m1"), "w-Q2_K.gguf", 5_000, seed: 1);
        ModelFolder.Write(_folder.At("m1"), "w-Q4_K_M.gguf", 9_000, seed: 2);
        var card = _folder.At("m1", "README.md");
        File.WriteAllText(card, "---\npipeline_tag: text-generation\n---\nIt writes.");
        var added = await node.AskAsync("add", _folder.At("m1"), "--name", "lab/m1", "--licence", "MIT", "--force");
        var page = $"{Site}/models/{added.GetProperty("model").GetProperty("info_hash_v2")}/index.html";

        await PublishAsync(node);

        Assert.Matches(
            "(?s)Text generation.*kB.*MIT.*restore [^ ]*:Q4_K_M.*It writes.*Other downloads.*SHA-256",
            File.ReadAllText(page));
        var rendered = Assert.Single(Directory.GetFiles(Path.Combine(node.State, "rendered-cards")));
        File.WriteAllText(rendered, "From the cache.");
        await PublishAsync(node, "--gateway", "https://example.org");
        Assert.Matches("(?s)/w-Q4_K_M.gguf.*From the cache", File.ReadAllText(page));
        await node.AskAsync("withdraw", "lab/m1");
        await PublishAsync(node);
        Assert.False(File.Exists(rendered));
    }

    [Fact]
    public async Task OtherFiles_AreNeverOverwrittenFollowedOrRemoved()
    {
        await using var node = await StartAsync();
        await AddAsync(node, 1);
        (await node.RunAsync("publish", node.State)).Failed(5, "unsafe-folder");
        (await node.RunAsync("publish", Site, "--url", "https://me:secret@example.org/")).Failed(2, "bad-url");
        (await node.RunAsync("publish", Site, "--seeder", "a&b:1")).Failed(2, "usage", "HOST:PORT");
        var mine = ModelFolder.Write(Site, "index.html", 10, seed: 1);
        (await node.RunAsync("publish", Site)).Failed(5, "exists", mine);
        Assert.Equal([mine], Directory.GetFileSystemEntries(Site));

        File.Move(mine, $"{Site}/mine.html");
        var elsewhere = Directory.CreateDirectory(_folder.At("elsewhere"));
        File.CreateSymbolicLink($"{Site}/models", elsewhere.FullName);
        (await node.RunAsync("publish", Site)).Failed(5, "exists", $"{Site}/models");
        Assert.Empty(elsewhere.GetFileSystemInfos());
        File.Delete($"{Site}/models");

        using (new SiteFolder(Site)) (await node.RunAsync("publish", Site)).Failed(1, "failure", "another process");
        File.AppendAllText($"{Site}/{SiteFolder.RecordName}", "mine.html\t\nmodels/../mine.html\t\n");
        await PublishAsync(node);
        Assert.True(File.Exists($"{Site}/mine.html"));
    }

    [Fact]
    public async Task KeptSite_SurvivesARestart_AndNeverListsAnotherNetwork()
    {
        await using (var first = await StartAsync()) await PublishAsync(first, "--keep");
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await AddAsync(node, 1);
        await Eventually.True(() => ReadCatalogue().Models.Count == 1, TimeSpan.FromSeconds(60), () => node.Log);

        await node.AskAsync("network", "leave", "--yes");
        await node.AskAsync("network", "create", "secret", "--private", "--pace", "drill");
        await Eventually.True(
            async () => !(await node.AskAsync("publish")).GetProperty("kept_current").GetBoolean(),
            TimeSpan.FromSeconds(60), () => node.Log);
        (await node.RunAsync("publish", Site)).Failed(5, "private-network");
        Assert.Equal("archive", ReadCatalogue().Name);
        Assert.Equal(Site, (await node.AskAsync("publish", "--stop")).GetProperty("stopped").GetString());
    }

    [Fact]
    public async Task Site_KeepsItsKeyInSuccessors_ButIsNotReplacedByAnUnrelatedNetwork()
    {
        await using var node = await StartAsync();
        await AddAsync(node, 1);
        await PublishAsync(node);
        var key = ReadCatalogue().Key;

        foreach (var name in new[] { "second", "third" })
        {
            await node.AskAsync("network", "create", name, "--from-current", "--yes");
            await PublishAsync(node);
            Assert.Equal((name, key), (ReadCatalogue().Name, ReadCatalogue().Key));
        }

        await node.AskAsync("network", "leave", "--yes");
        await node.AskAsync("network", "create", "unrelated", "--pace", "drill");
        (await node.RunAsync("publish", Site)).Failed(5, "other-site");
    }

    [Fact]
    public async Task MemberWithoutCopies_ShowsTheCard_AndKeepsItsKeyInASuccessor()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var files = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 1000);
        File.WriteAllText($"{files}/README.md", "# A *small* model\n<script>alert(1)</script>");
        await swarm.AddAsync(0, files, "acme/model");
        await swarm.WaitForCopiesAsync(swarm[1], "acme/model", 1);

        await swarm[1].AskAsync("publish", Site);

        var (key, id) = (ReadCatalogue().Key, ReadCatalogue().Models[0].Entry.ModelId);
        var page = File.ReadAllText($"{Site}/models/{id}/index.html");
        Assert.Contains("<h3>A <em>small</em> model</h3>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("alert", page, StringComparison.Ordinal);
        await swarm[1].AskAsync("network", "create", "next", "--from-current", "--yes");
        await swarm[1].AskAsync("publish", Site);
        Assert.Equal(("next", key), (ReadCatalogue().Name, ReadCatalogue().Key));
    }

    [Fact]
    public async Task NodeThatLacksTheCatalogue_DoesNotEmptyTheSite()
    {
        await (await StartAsync()).DisposeAsync();
        (await RunResult.RunAsync("cp", ["-a", _folder.At("state"), _folder.At("backup")])).Succeeded();
        await using (var node = await InProcessDaemon.StartAsync(_folder.At("state")))
        {
            await AddAsync(node, 1);
            await PublishAsync(node);
        }

        await using var restored = await InProcessDaemon.StartAsync(_folder.At("backup"));
        (await restored.RunAsync("publish", Site)).Failed(7, "not-synchronised");
        Assert.Single(ReadCatalogue().Models);
        File.Delete($"{Site}/catalogue.json");
        await PublishAsync(restored);
        Assert.Empty(Directory.GetFileSystemEntries($"{Site}/models"));
    }

    private async Task<InProcessDaemon> StartAsync()
    {
        var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "archive", "--pace", "drill");
        return node;
    }

    private async Task<string> AddAsync(InProcessDaemon node, int seed, params string[] options)
    {
        var files = ModelFolder.Create(_folder.At($"m{seed}"), seed, shards: 1, 1000);
        var added = await node.AskAsync(["add", files, "--name", $"lab/m{seed}", "--licence", "MIT", .. options]);
        return added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
    }

    private async Task<int> PublishAsync(InProcessDaemon node, params string[] options) =>
        (await node.AskAsync(["publish", Site, .. options])).GetProperty("files_written").GetInt32();

    private SiteCatalogue ReadCatalogue() =>
        SiteCatalogueCodec.Read(File.ReadAllBytes($"{Site}/catalogue.json"), out _)!;

    private string[] ReadEnclosures(string feed) =>
        [.. XDocument.Load($"{Site}/{feed}").Descendants("enclosure").Select(one => one.Attribute("url")!.Value)];
}
