using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Export.Gateway.GatewayInternet;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>Visitors get a model that only members behind NAT hold, through a gateway with a small disk.</summary>
public sealed class VisitorTests
{
    [NamespaceFact]
    public async Task Visitor_GetsTheModel_WithCurlChromiumRestoreAndAria2()
    {
        Prerequisites.RequireTool(Browser.Program);
        await using var internet = await StartAsync();
        var expected = ModelFolder.ComputeSha256(Path.Combine(internet.Model, Weights));

        await internet.VisitAsync(
            "curl", "--fail", "--silent", "--show-error", "--output", internet.Work.At("curl"),
            $"{GatewayUrl}/{NatSites.Model}/resolve/main/{Weights}");
        Assert.Equal(expected, ModelFolder.ComputeSha256(internet.Work.At("curl")));

        await ClickFileLinkAsync(internet, internet.Work.At("clicked"));
        Assert.Equal(expected, ModelFolder.ComputeSha256(internet.Work.At("clicked")));

        await internet.VisitAsync(
            ProgramUnderTest.Path, "--state", internet.Work.At("no-daemon"), "restore", NatSites.Model,
            internet.Work.At("restored"), "--from", internet.Link);
        ModelFolder.AssertSame(internet.Model, internet.Work.At("restored"));

        await internet.DownloadTorrentAsync("aria2", "model-v1.torrent");
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task OtherStockClients_FinishFromTheWebSeedAlone()
    {
        await using var internet = await StartAsync();

        await internet.DownloadTorrentAsync("qbittorrent", "model-hybrid.torrent");
        await internet.DownloadTorrentAsync("transmission", "model-v1.torrent");
    }

    private static async Task ClickFileLinkAsync(GatewayInternet internet, string target)
    {
        var launcher = internet.Work.At("chromium.sh");
        await File.WriteAllTextAsync(
            launcher, $"#!/bin/sh\nexec {string.Join(' ', internet.Visitor)} {Browser.Program} \"$@\"\n");
        File.SetUnixFileMode(launcher, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        using var driver = await Playwright.CreateAsync();
        await using var browser = await driver.Chromium.LaunchAsync(
            new() { ExecutablePath = launcher, Args = [$"--proxy-server={GatewayInternet.Proxy}"] });
        var page = await browser.NewPageAsync(new() { IgnoreHTTPSErrors = true });
        page.SetDefaultTimeout(90_000);
        await page.GotoAsync($"{SiteUrl}models/{Path.GetFileName(internet.ModelPage)}/");

        var link = page.Locator($"a[href^='{GatewayUrl}'][href$='/{Weights}']").First;
        var download = await page.RunAndWaitForDownloadAsync(() => link.ClickAsync());

        Assert.Equal(Weights, download.SuggestedFilename);
        await download.SaveAsAsync(target);
    }
}
