using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Tests search and the approval and origin notices, on a published site and the dashboard.</summary>
public sealed class SiteFactsTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Wanted = "acme/Wizard-7B", Unrelated = "acme/small", Gone = "zeta/gone";
    private const string Commit = "7b0007b123456789abcdef0123456789abcdef01", Approval = "Your node needs approval";

    [Fact]
    public async Task Search_IgnoresTheInsideOfHashes_AndApprovalAndAVanishedOriginAreStated()
    {
        await using var swarm = await Swarm.StartAsync(1, copies: 1, start: new() { Options = ["--local-origins"] });
        var (node, site) = (swarm[0], swarm.At("www"));
        await swarm.DonateAsync(0, "100MB");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Gone, CreateFolder(1)));
        await node.AskAsync("add", Gone, "--hub", hub.Url);
        await swarm.AddAsync(0, CreateFolder(2), Wanted);
        var added = await swarm.AddAsync(0, CreateFolder(3), Unrelated, "--revision", Commit);
        var id = added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
        await node.AskAsync("publish", site, "--keep", "--invite");
        Assert.False(HasText(Approval));
        await node.AskAsync("network", "set", "--approval", "on");
        hub.Remove(Gone);
        await swarm.UntilAsync(() => Task.FromResult(HasText(Approval) && HasText("Gone from")), "the site's update");

        await using var server = await ServeAsync(site);
        await using var tab = await fixture.Browser.OpenAsync(new Uri(server.Urls.Single()), DisplayProfile.Phone);
        await tab.NavigateAsync("/");
        await Assertions.Expect(tab.Page.Locator(".appeal")).ToContainTextAsync(Approval);
        await tab.CheckLayoutAsync("site-approval");
        await CheckSearchAsync(tab, id);
        await tab.PressAsync(Gone);
        await Assertions.Expect(tab.Page.Locator("h1 + p")).ToHaveTextAsync("Gone from its origin.");
        await tab.CheckLayoutAsync("site-gone");

        var found = await node.AskAsync("find", "7b");
        Assert.Contains(Wanted, $"{found}", StringComparison.Ordinal);
        Assert.DoesNotContain(Unrelated, $"{found}", StringComparison.Ordinal);
        await tab.NavigateAsync($"http://127.0.0.1:{node.HttpPort}/models?q=7b");
        await tab.ExpectAsync(Wanted);
        await Assertions.Expect(tab.Page.Locator("main")).Not.ToContainTextAsync(Unrelated);
        await tab.NavigateAsync($"http://127.0.0.1:{node.HttpPort}/models?q=gone");
        await tab.PressAsync(Gone);
        await Assertions.Expect(tab.Page.Locator("h1 + p")).ToContainTextAsync("It is gone from");

        string CreateFolder(int seed) => ModelFolder.Create(swarm.At($"model{seed}"), seed, shards: 1, 100_000);

        bool HasText(string text) => File.ReadAllText($"{site}/index.html").Contains(text, StringComparison.Ordinal);
    }

    private static async Task CheckSearchAsync(Tab tab, string id)
    {
        (string Text, string[] Names)[] searches =
        [
            ("7b", [Wanted]), (Commit, [Unrelated]), (Commit[2..12], []), (Commit[..7], [Unrelated]), (id[1..], []),
            (id[..8], [Unrelated]), ("acme", [Unrelated, Wanted]), ($"{Unrelated}@7b00", [Unrelated]), ("gone", [Gone]),
        ];
        foreach (var (text, names) in searches)
        {
            await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync(text);
            Assert.Equal(names, await tab.Page.Locator(".model:visible bdi").AllTextContentsAsync());
        }
    }

    private static async Task<WebApplication> ServeAsync(string folder)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { WebRootPath = folder });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.UseFileServer();
        await server.StartAsync();
        return server;
    }
}
