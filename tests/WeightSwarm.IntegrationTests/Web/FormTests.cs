using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Checks in a real browser that forms change only what was asked, and lead to no dead end.</summary>
public sealed class FormTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    [Fact]
    public async Task Forms_SaveOnlyEdits_TakeOrdinaryTyping_AndSurviveBackAndReload()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await swarm[0].AskAsync("limits", "set", "--monthly", "1.25TB");
        await using var tab = await SignInAsync(swarm[0]);
        var (page, upload, cap) = (tab.Page, tab.Page.GetByLabel("Upload, such"), tab.Page.GetByLabel("Traffic per"));

        await tab.PressAsync("Edit limits");
        await Assertions.Expect(cap).ToHaveValueAsync("1.25 TB");
        await upload.FillAsync("fast");
        await tab.PressAsync("Save");
        await tab.ExpectRefusalAsync("'fast' is not a rate");
        await tab.CheckLayoutAsync("limits-error");
        await swarm[0].AskAsync("limits", "set", "--monthly", "2TB");
        await upload.FillAsync("5 MB/s");
        await tab.PressAsync("Save");
        await tab.ExpectAsync("limited to 5.0 MB/s");
        await Assertions.Expect(cap).ToHaveValueAsync("2.0 TB");
        await page.GoBackAsync();
        await tab.ExpectRefusalAsync("'fast' is not a rate");

        await page.GetByLabel("Times", new() { Exact = true }).FillAsync("mon-fri 08:00 - 18:00");
        await page.GetByLabel("Upload at these times").FillAsync("500 kB");
        await tab.PressAsync("Add to the schedule");
        await tab.ExpectAsync("mon-fri 08:00-18:00: upload 500.0 kB/s");

        await tab.PressAsync("Settings");
        await page.GetByLabel("Name that other nodes show").FillAsync("Anna’s nas2backup");
        await tab.PressAsync("Set the name");
        await Assertions.Expect(page.Locator(".brand")).ToContainTextAsync("Anna's nas2backup");

        await tab.PressAsync("Follow");
        await page.GetByLabel("Organisation").FillAsync("org");
        await page.GetByLabel("Budget").FillAsync("5");
        await tab.PressAsync("Preview");
        await tab.ExpectRefusalAsync("'5' has no unit");

        await page.GotoAsync(new Uri(new Uri(page.Url), "../../setings").AbsoluteUri);
        await tab.ExpectRefusalAsync("has no page at this address");
        await tab.CheckLayoutAsync("not-found");

        await tab.PressAsync("Network");
        await page.GetByRole(AriaRole.Button, new() { Name = "Leave" }).First.ClickAsync();
        await tab.PressAsync("Leave the network");
        var invite = await page.GetByLabel("The invite").InputValueAsync();
        await page.ReloadAsync();
        await Assertions.Expect(page.GetByLabel("The invite")).ToHaveValueAsync(invite);
        Assert.StartsWith("wsw1", invite, StringComparison.Ordinal);

        using var reader = new WebUser($"http://127.0.0.1:{swarm[0].HttpPort}");
        var withoutCookie = await reader.GetAsync(new Uri(page.Url).AbsolutePath);
        Assert.Equal(404, withoutCookie.Status);
        Assert.DoesNotContain(invite, withoutCookie.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SmallerDonation_IsPreviewed_AndThenSaysWhatIsWaiting()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "12.25MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 2, 3 * ModelFolder.MiB), "org/m");
        await swarm.WaitForCopiesAsync(swarm[1], "org/m", copies: 2);
        await using var tab = await SignInAsync(swarm[1]);

        await tab.PressAsync("Donate more");
        await tab.Page.GetByLabel(swarm.GetDonation(1)).CheckAsync();
        await tab.Page.GetByLabel("Total size").FillAsync("2 MB");
        await tab.PressAsync("Donate");
        await tab.ExpectAsync("of copies must leave this folder");
        await tab.CheckLayoutAsync("donate-less");
        Assert.Equal(12_250_000, await GetQuotaAsync());
        await tab.PressAsync("Add 2.0 MB, for a total of 14.25 MB");

        await tab.Page.GetByText("Change", new() { Exact = true }).First.ClickAsync();
        await Assertions.Expect(tab.Page.GetByLabel("Total size")).ToHaveValueAsync("14.25 MB");
        await tab.Page.GetByLabel("Total size").FillAsync("2 MB");
        await tab.PressAsync("Change");
        await tab.PressAsync("Lower it to 2.0 MB");
        await swarm.UntilAsync(async () => await GetQuotaAsync() == 2_000_000, "the smaller size");
        await tab.PressAsync("Overview");
        var disk = tab.Page.Locator(".disk");
        await Assertions.Expect(disk).ToContainTextAsync("Waiting to be handed over: org/m");
        await tab.CheckLayoutAsync("shrinking");
        await disk.GetByRole(AriaRole.Button, new() { Name = "Force it" }).ClickAsync();
        await tab.ExpectAsync("Finish the handover now?");
        await tab.ExpectAsync("Waiting to be handed over: org/m");
        await tab.CheckLayoutAsync("force");

        async Task<long> GetQuotaAsync() => (await HeadlessNodeTests.ListAsync(swarm[1], "status", "donations"))
            .Single().GetProperty("quota_bytes").GetInt64();
    }

    [Fact]
    public async Task SigningIn_LeadsToTheRequestedPage_AlsoAfterAWrongPassword()
    {
        await using var node = await RemoteDashboard.StartAsync();
        await using var tab = await fixture.Browser.OpenAsync(new Uri(node.Url), DisplayProfile.Phone);
        var (page, heading) = (tab.Page, tab.Page.GetByRole(AriaRole.Heading, new() { Level = 1 }));

        await page.GotoAsync("/limits");
        await SignInAsync("not the password");
        await tab.ExpectAsync("Wrong password");
        await SignInAsync(RemoteDashboard.Password);
        await Assertions.Expect(heading).ToHaveTextAsync("Limits");

        await page.GotoAsync("/settings", new() { WaitUntil = WaitUntilState.Commit });
        await Assertions.Expect(heading).ToHaveTextAsync("Settings");
        await page.GotoAsync("/setings", new() { WaitUntil = WaitUntilState.Commit });
        await tab.ExpectAsync("has no page at this address");

        async Task SignInAsync(string password)
        {
            await page.GetByLabel("Password").FillAsync(password);
            await tab.PressAsync("Sign in");
        }
    }

    private async Task<Tab> SignInAsync(DaemonProcess node) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), DisplayProfile.Desktop);
}
