using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A published site below a sub-path of a static web server, in a real browser.</summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class PublishedSiteTests(BrowserFixture fixture, ITestOutputHelper output)
    : IClassFixture<BrowserFixture>, IDisposable
{
    private readonly WorkFolder _folder = new();

    private string Site => _folder.At("www", "archive");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    [InlineData(2_000)]
    [Trait("takes", "long")]
    public async Task Index_WorksOnAPhoneAndWithoutScripts_AndUpdatesWithinASecond(int models)
    {
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "Open Weights", "--copies", "1");
        await SyntheticCatalogue.HoldModelsAsync(node, 1_000, 1_000 + models, withMetadata: true);
        List<long> timesMs = [];
        for (var round = 0; round < 4; round++)
        {
            var watch = Stopwatch.StartNew();
            await node.AskAsync("publish", Site, "--invite");
            timesMs.Add(watch.ElapsedMilliseconds);
        }

        output.WriteLine($"{models} models, first and unchanged updates: {string.Join(", ", timesMs)} ms");
        await using var server = await ServeAsync();
        await using var tab = await OpenAsync(server, DisplayProfile.Desktop);
        await using var plain = await OpenAsync(server, DisplayProfile.Phone with { RunsScripts = false });
        await Assertions.Expect(plain.Page.Locator(".model:visible")).ToHaveCountAsync(models);
        await Assertions.Expect(plain.Page.GetByRole(AriaRole.Searchbox)).ToHaveCountAsync(0);
        if (models > 0)
        {
            await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("mit M-101");
            await Assertions.Expect(tab.Page.Locator(".model:visible")).ToHaveCountAsync(10);
            await plain.PressAsync("acme/m-1042");
            await plain.ExpectAsync("None verified");
            await plain.ExpectAsync("shard-2.bin");
        }

        await tab.CheckLayoutAsync($"site-{models}");
        Assert.InRange(timesMs.Skip(1).Min(), 0, 999);
    }

    [Fact]
    public async Task FirstScreen_SaysWhatTheArchiveHasAndNeeds_AndHowToJoin()
    {
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "Open Weights", "--copies", "3", "--pace", "drill");
        await node.AskAsync("donate", "100MB", _folder.At("donation"));
        await SyntheticCatalogue.HoldModelsAsync(node, 0, 300);
        var key = (await node.AskAsync("publish", Site, "--invite", "--keep")).GetProperty("key").GetString();
        // 300 models of 3 MiB lack two copies each.
        await Eventually.True(
            () => File.ReadAllText($"{Site}/index.html") is var index
                && index.Contains("1 node and 100 MB of donated space", StringComparison.Ordinal)
                && index.Contains("at least 1.9 GB more", StringComparison.Ordinal),
            TimeSpan.FromSeconds(90), () => node.Log);
        await using var server = await ServeAsync();
        await using var tab = await OpenAsync(server, DisplayProfile.Desktop);
        await using var plain = await OpenAsync(server, DisplayProfile.Phone with { RunsScripts = false });

        await Assertions.Expect(tab.Page.Locator(".appeal code"))
            .ToHaveTextAsync($"sudo weightswarm setup --invite '{server.Urls.Single()}/archive/#key={key}'");
        await Assertions.Expect(plain.Page.Locator(".appeal").GetByText("Replace SITE_URL")).ToBeVisibleAsync();
        // The phone's height leaves out the browser's toolbars.
        foreach (var (width, height) in new[] { (1280, 720), (390, 664) })
        {
            await tab.Page.SetViewportSizeAsync(width, height);
            var box = (await tab.Page.Locator(".appeal").BoundingBoxAsync())!;
            Assert.InRange(box.Y + box.Height, 0, height);
        }

        await tab.PressAsync("install WeightSwarm");
        await Assertions.Expect(tab.Page.Locator("#install")).ToBeInViewportAsync();
        await tab.CheckLayoutAsync("site-appeal");
    }

    [Fact]
    public async Task VanishedModel_ComesFirst_WithItsProofAndCommand_AndTextStaysText()
    {
        const string Markup = "<img src=x onerror=alert(1)>&'";
        await using var node =
            await DaemonProcess.StartAsync(_folder.At("state"), new() { Options = ["--local-origins"] });
        await node.AskAsync("network", "create", Markup, "--pace", "drill", "--copies", "1");
        await node.AskAsync("donate", "100MB", _folder.At("donation"));
        var file = ModelFolder.Write(_folder.At("gone"), "it's &amp; more.txt", 100, seed: 3);
        var gone = new HubRepository("zeta/gone", ModelFolder.Create(_folder.At("gone"), seed: 1, shards: 2, 100_000));
        var kept = new HubRepository("acme/kept", ModelFolder.Create(_folder.At("kept"), seed: 2, shards: 2, 100_000));
        await using var hub = await HubUnderTest.StartAsync(gone, kept);
        await node.AskAsync("add", gone.Name, "--hub", hub.Url);
        await node.AskAsync("add", kept.Name, "--hub", hub.Url);
        var key = (await node.AskAsync("publish", Site, "--keep")).GetProperty("key").GetString();
        hub.Remove(gone.Name);
        await Eventually.True(
            () => File.ReadAllText($"{Site}/index.html").Contains("Gone from", StringComparison.Ordinal),
            TimeSpan.FromSeconds(90), () => node.LogTail);

        await using var server = await ServeAsync();
        await using var tab = await OpenAsync(server, DisplayProfile.Phone);
        await Assertions.Expect(tab.Page.Locator(".brand")).ToHaveTextAsync(Markup);
        await Assertions.Expect(tab.Page.Locator(".model bdi")).ToHaveTextAsync([gone.Name, kept.Name]);
        await tab.CheckLayoutAsync("site-vanished");
        await tab.PressAsync(gone.Name);
        await tab.ExpectAsync($"The file list matches commit {gone.Commit}");
        await tab.ExpectAsync($"{Path.GetFileName(file)} {ModelFolder.ComputeSha256(file)}");
        await tab.ExpectAsync($"--from '{server.Urls.Single()}/archive/#key={key}'");
        await tab.CheckLayoutAsync("site-model");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task Index_GroupsSortsAndFindsVersions_AndAPageShowsItsCard()
    {
        const string Commit = "0123456789abcdef0123456789abcdef01234567";
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "Open Weights", "--copies", "1");
        foreach (var (name, revision, file, bytes) in new[]
        {
            ("acme/Wizard-7B", Commit, "w-Q4_K_M.gguf", 9_000), ("acme/Wizard-7B", "v2", "w-Q8_0.gguf", 8_000),
            ("zeta/small", "v1", "weights.bin", 100),
        })
        {
            ModelFolder.Write(_folder.At(revision), file, bytes, seed: bytes);
            File.WriteAllText(
                _folder.At(revision, "README.md"),
                "# Usage\n![logo](https://example.org/a.png)\n\n|task|score|\n|-|-:|\n|reading|71|\n\n```\n" +
                new string('x', 300));
            await node.AskAsync(
                "add", _folder.At(revision), "--name", name, "--revision", revision, "--licence", "MIT", "--force");
        }
        await node.AskAsync("publish", Site, "--gateway", "https://files.example.org");
        await using var server = await ServeAsync();
        await using var tab = await OpenAsync(server, DisplayProfile.Phone);
        var (names, versions) = (tab.Page.Locator(".model:visible bdi"), tab.Page.Locator(".versions li:visible"));

        await Assertions.Expect(names).ToHaveTextAsync(["acme/Wizard-7B", "zeta/small"]);
        await tab.Page.GetByRole(AriaRole.Combobox).SelectOptionAsync(new SelectOptionValue { Label = "Smallest" });
        await Assertions.Expect(names).ToHaveTextAsync(["zeta/small", "acme/Wizard-7B"]);
        await tab.CheckLayoutAsync("site-versions");
        foreach (var (text, count) in new[]
        {
            ("https://huggingface.co/acme/Wizard-7B/tree/main", 2), ("hf.co/acme/wizard-7b:Q8_0", 1),
            ("https://hf-mirror.com/acme/Wizard-7B/resolve/main/w.gguf?download=true", 2), (Commit, 1),
            ("git@hf.co:acme/Wizard-7B.git", 2), ("Q2_K", 0), ("models--acme--Wizard-7B", 2), ("7b_wizard", 2),
            ("Q4_K_M", 1),
        })
        {
            await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync(text);
            await Assertions.Expect(versions).ToHaveCountAsync(count);
            await Assertions.Expect(names).ToHaveCountAsync(Math.Min(count, 1));
        }

        await versions.GetByRole(AriaRole.Link).ClickAsync();
        await Assertions.Expect(tab.Page.Locator(".markdown td")).ToHaveTextAsync(["reading", "71"]);
        await Assertions.Expect(versions).ToContainTextAsync("Q8_0");
        await tab.CheckLayoutAsync("site-card");
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task MemberWithoutCopies_FetchesTheMetadata_AndKeepsItWhenTheHolderIsOffline()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 1000), "acme/model");
        await swarm.WaitForCopiesAsync(swarm[1], "acme/model", 1);
        await swarm[1].AskAsync("publish", Site, "--keep");
        await swarm[0].KillAsync();
        await swarm.UntilAsync(
            async () => (await File.ReadAllTextAsync($"{Site}/at-risk.xml"))
                .Contains("acme/model", StringComparison.Ordinal),
            "the model to be at risk");
        Assert.Equal(0, (await swarm[1].AskAsync("publish", Site)).GetProperty("models_without_metadata").GetInt32());
    }

    private async Task<Tab> OpenAsync(WebApplication server, DisplayProfile display)
    {
        var tab = await fixture.Browser.OpenAsync(new Uri(server.Urls.Single()), display);
        await tab.NavigateAsync("/archive/");
        return tab;
    }

    private async Task<WebApplication> ServeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { WebRootPath = _folder.At("www") });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.UseFileServer();
        await server.StartAsync();
        return server;
    }
}
