using Microsoft.Playwright;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A list of thousands of files keeps the browser busy, so no other test runs beside it.</summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class LargeFileListTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = "org/model";

    [Fact, Trait("takes", "long")]
    public async Task ThousandsOfFiles_AreFilteredAndSubmitted_OnTheRemoteDashboard()
    {
        await using var hub = await HubUnderTest.StartAsync();
        hub.PageFiles = 1000;
        await using var remote = await RemoteDashboard.StartAsync($"hub = '{hub.Url}'");
        await remote.Daemon.AskAsync("network", "create", "home");
        await remote.Daemon.AskAsync("donate", "500MB");
        var folder = ModelFolder.Create(remote.Folder.At("hub"), seed: 1, shards: 1, 50_000);
        for (var number = 0; number < 8_000; number++)
            ModelFolder.Write(folder, $"text/{number:0000}.txt", 10, seed: 1);
        var repository = new HubRepository(Model, folder);
        hub.Add(repository);
        await using var tab = await fixture.Browser.OpenAsync(new Uri(remote.Url), DisplayProfile.Desktop);
        await tab.Page.GotoAsync("/");
        await tab.Page.Locator("[type=password]").FillAsync(RemoteDashboard.Password);
        await tab.PressAsync("Sign in");

        await HeadlessNodeTests.LookUpAsync(tab, Model);
        await tab.Page.WaitForLoadStateAsync();
        await Assertions.Expect(tab.Page.Locator(".picked")).ToContainTextAsync($"{repository.Paths.Count} selected");
        await tab.Page.Locator(".pick-filter").FillAsync("TEXT/79");
        await tab.Page.Locator(".pick-all").UncheckAsync();
        await tab.Page.Locator("main form > button").ClickAsync();

        await Assertions.Expect(tab.Page.Locator(".job")).ToHaveCountAsync(1);
        var job = Assert.Single(await HeadlessNodeTests.ListAsync(remote.Daemon, "jobs", "jobs"));
        var wanted = repository.Paths.Where(path => !path.StartsWith("text/79", StringComparison.Ordinal));
        Assert.Equal(CommitSubsetRevisionName.GetRevision(repository.Commit, wanted), $"{job.GetProperty("revision")}");
    }
}
