using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using Xunit.Abstractions;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A published site below a sub-path of a static web server, in a real browser.</summary>
[Trait("takes", "long")]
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
        await tab.ExpectAsync($"Proved commit {gone.Commit}");
        await tab.ExpectAsync($"{Path.GetFileName(file)} {ModelFolder.ComputeSha256(file)}");
        await tab.ExpectAsync($"--from '{server.Urls.Single()}/archive/#key={key}'");
        await tab.CheckLayoutAsync("site-model");
    }

    [Fact]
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
