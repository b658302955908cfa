using Microsoft.Playwright;
using WeightSwarm.Tests.Repository;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Tests the dashboard in a real browser.</summary>
public sealed class PagesTests(DashboardFixture network) : IClassFixture<DashboardFixture>
{
    private const string OwnerView = "";

    /// <summary>
    /// All views: a path in which a model's name stands for its info-hash, or empty for the owner's overview.
    /// </summary>
    public static TheoryData<string> Views => new()
    {
        "/", OwnerView, $"/models/{DashboardFixture.UnderReplicated}", $"/models/{DashboardFixture.LastCopy}",
    };

    [Theory, MemberData(nameof(Views))]
    public async Task Page_OnPhoneAndDesktop_IsAccessible(string view)
    {
        foreach (var display in new[] { DisplayProfile.Phone, DisplayProfile.Desktop })
        {
            await using var tab = await OpenAsync(view, display);
            // Expand collapsed sections so that they are checked too.
            await tab.Page.EvaluateAsync(
                "() => document.querySelectorAll('details').forEach(fold => fold.open = true)");
            await tab.AssertNoFaultsAsync();
            Assert.Equal(0, await tab.Page.Locator("img[onerror]").CountAsync());
            Assert.NotEqual(0, await tab.Page.GetByText(DashboardFixture.Hostile).CountAsync());
            if (display == DisplayProfile.Phone) continue;

            var tabOrder = await tab.GetTabOrderAsync();
            Assert.Equal("Skip to content", tabOrder[0]);
            Assert.DoesNotContain(tabOrder, name => name.StartsWith("UNSEEN", StringComparison.Ordinal));
            var reachable = tab.Page.Locator("a[href], button:enabled, input:not([type=hidden]), summary");
            Assert.Equal(await reachable.CountAsync(), tabOrder.Count);
        }
    }

    [Fact]
    public async Task Overview_OnAPhone_ShowsTheDangerAndItsModel_WithoutScrolling()
    {
        await using var tab = await OpenAsync(OwnerView, DisplayProfile.Phone);
        await tab.Page.SetViewportSizeAsync(DisplayProfile.Phone.Width, 640);
        await Assertions.Expect(tab.Page.GetByText("Danger:")).ToBeInViewportAsync();
        await Assertions.Expect(tab.Page.Locator(".troubles .choices button:not(.copy)").First).ToBeInViewportAsync();
        await tab.Page.GetByText("Danger:").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = DashboardFixture.LastCopy }))
            .ToBeInViewportAsync();
        await tab.CheckLayoutAsync("overview");

        await tab.PressAsync("Nodes");
        await Assertions.Expect(tab.Page.Locator(".entry .online")).ToHaveCountAsync(3);
        await Assertions.Expect(tab.Page.Locator(".entry", new() { HasText = "office-rack (" }))
            .ToContainTextAsync("100.0 MB donated");
        await Assertions.Expect(tab.Page).ToHaveTitleAsync("Nodes · attic-nas · WeightSwarm");
        await tab.CheckLayoutAsync("members");

        await tab.PressAsync("History");
        await tab.ExpectAsync("Last 30 days");
        await tab.CheckLayoutAsync("history");
    }

    [Fact]
    public async Task Overview_LinksToModelAndBack()
    {
        await using var tab = await OpenAsync("/", DisplayProfile.Phone);
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = DashboardFixture.LastCopy }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Level = 1 }))
            .ToHaveTextAsync(DashboardFixture.LastCopy);
        await Assertions.Expect(tab.Page.GetByText("Only one copy is left.")).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.Locator(".history"))
            .ToContainTextAsync("Steady at 1.");
        await tab.Page.Locator(".restore .copy").ClickAsync();
        Assert.Equal($"weightswarm restore {DashboardFixture.LastCopy} FOLDER", await tab.ReadClipboardAsync());
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "All models" }).ClickAsync();
        await Assertions.Expect(tab.Page).ToHaveURLAsync("/models");
    }

    [Fact]
    public async Task OwnerButtons_PerformTheirActions()
    {
        await network.Node.AskAsync("donate", "5MB", network.Spare);
        await using var tab = await OpenAsync(OwnerView, DisplayProfile.Desktop);
        var page = tab.Page;
        var buttons = await page.Locator("button:not(.copy)").AllTextContentsAsync();
        Assert.Equal(
            ["Accept these copies", "Change", "Create an invite", "Donate less", "Forget this disk", "Invite someone",
                "Look up", "Pause for an hour", "Pin", "Remove…", "Run a test restore", "Stop donating", "Unpin"],
            buttons.Distinct().Order(StringComparer.Ordinal));

        await PressAsync("Pause for an hour");
        await Assertions.Expect(page.Locator(".now")).ToContainTextAsync("Paused");
        await PressAsync("Resume now");
        await Assertions.Expect(Button("Pause for an hour")).ToBeVisibleAsync();

        await PressAsync("Invite someone");
        await CheckInviteAsync(tab);
        await page.GetByText("Back to the overview").ClickAsync();

        var spare = page.Locator(".disk").Filter(new() { HasText = network.Spare });
        await spare.GetByText("Change", new() { Exact = true }).First.ClickAsync();
        await spare.GetByLabel("Total size").FillAsync("6 MB");
        await spare.GetByRole(AriaRole.Button, new() { Name = "Change", Exact = true }).ClickAsync();
        await Assertions.Expect(spare).ToContainTextAsync("6.0 MB donated");
        await spare.Locator("summary", new() { HasText = "Stop donating" }).ClickAsync();
        await spare.GetByRole(AriaRole.Button, new() { Name = "Stop donating" }).ClickAsync();
        await Assertions.Expect(spare.GetByRole(AriaRole.Button, new() { Name = "Stop donating" }))
            .ToHaveCountAsync(0);

        await PressAsync("Run a test restore");
        await Assertions.Expect(page.GetByText("was restored successfully")).ToBeVisibleAsync();

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First;

        Task PressAsync(string name) => Button(name).ClickAsync();
    }

    [Fact]
    public async Task AnotherPort_GetsNoCookie_AndItsPagesCannotUseTheEndpoint()
    {
        await using var other = await HubUnderTest.StartAsync();
        await using var tab = await OpenAsync(OwnerView, DisplayProfile.Desktop);
        Assert.NotEmpty(await tab.Page.Context.CookiesAsync());
        Assert.Empty(await tab.Page.Context.CookiesAsync([$"{other.Url}/", $"{other.Url}/do/pause"]));

        var endpoint = $"http://127.0.0.1:{network.Node.HttpPort}/api/models";
        Assert.Equal(200, (await tab.Page.GotoAsync(endpoint))!.Status);
        await tab.Page.GotoAsync(other.Url);
        var response = await tab.Page.RunAndWaitForResponseAsync(
            () => tab.Page.EvaluateAsync("url => { location.href = url; }", endpoint), endpoint);
        Assert.Equal(403, response.Status);
    }

    [Fact]
    public async Task Page_UpdatesWithoutReload()
    {
        await using var tab = await OpenAsync("/", DisplayProfile.Phone);
        await tab.Page.EvaluateAsync("() => document.body.dataset.stays = 'yes'");
        await network.Node.AskAsync("pause", "1h");
        var now = tab.Page.Locator(".now");
        await Assertions.Expect(now).ToContainTextAsync("weightswarm resume");
        await network.Node.AskAsync("resume");
        await Assertions.Expect(now).ToContainTextAsync("weightswarm pause 1h");
        Assert.Equal("yes", await tab.Page.EvaluateAsync<string>("() => document.body.dataset.stays"));
    }

    /// <summary>Checks the manual's screenshots. Set WEIGHTSWARM_PICTURES to regenerate them.</summary>
    [Theory, InlineData("overview", OwnerView), InlineData("model", $"/models/{DashboardFixture.UnderReplicated}")]
    public async Task ManualScreenshot_Exists(string picture, string view)
    {
        var path = RepositoryFiles.Absolute($"docs/images/{picture}.png");
        if (Environment.GetEnvironmentVariable("WEIGHTSWARM_PICTURES") is { Length: > 0 })
        {
            await using var tab = await OpenAsync(view, new DisplayProfile(1100, IsDark: false));
            if (view == OwnerView) await ExampleOverview.SaveAsync(tab.Page, path);
            else await tab.SaveScreenshotAsync(path, network.ScreenshotReplacements);
        }
        Assert.True(File.Exists(path), $"{path} is missing: run this test with WEIGHTSWARM_PICTURES=1");
        Assert.InRange(new FileInfo(path).Length, 1, 300_000);
        Assert.Contains(RepositoryFiles.Below("docs", ".md"), page =>
            RepositoryFiles.Text(page).Contains($"images/{picture}.png)", StringComparison.Ordinal));
    }

    private static async Task CheckInviteAsync(Tab tab)
    {
        const int side = 400;
        var invite = await tab.Page.GetByLabel("The invite").InputValueAsync();
        Assert.StartsWith("wsw1", invite, StringComparison.Ordinal);
        await tab.CheckLayoutAsync("invite");

        await tab.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        var png = Convert.ToBase64String(await tab.Page.GetByLabel("QR code").ScreenshotAsync());
        var grey = await tab.Page.EvaluateAsync<string>(
            """
            async ({ png, side }) => {
              const image = await createImageBitmap(new Blob([Uint8Array.from(atob(png), c => c.charCodeAt(0))]));
              const canvas = new OffscreenCanvas(side, side).getContext("2d");
              canvas.drawImage(image, 0, 0, side, side);
              const red = canvas.getImageData(0, 0, side, side).data.filter((_, at) => at % 4 === 0);
              return btoa(Array.from(red, value => String.fromCharCode(value)).join(""));
            }
            """, new { png, side });
        var scanned = new ZXing.BarcodeReaderGeneric { Options = { PossibleFormats = [ZXing.BarcodeFormat.QR_CODE] } }
            .Decode(Convert.FromBase64String(grey), side, side, ZXing.RGBLuminanceSource.BitmapFormat.Gray8);
        Assert.Equal(invite, scanned?.Text);

        await tab.Page.Locator(".command .copy").ClickAsync();
        Assert.Equal($"weightswarm network join {invite}", await tab.ReadClipboardAsync());
        // Over plain HTTP on a LAN, browsers have no clipboard API.
        await tab.Page.EvaluateAsync("() => { Object.defineProperty(navigator, 'clipboard', { configurable: true }) }");
        await tab.PressAsync("Copy invite");
        await tab.Page.EvaluateAsync("() => delete navigator.clipboard");
        Assert.Equal(invite, await tab.ReadClipboardAsync());
    }

    private Task<Tab> OpenAsync(string view, DisplayProfile display)
    {
        foreach (var (name, hash) in network.Models) view = view.Replace(name, hash, StringComparison.Ordinal);
        return network.OpenAsync(view, display);
    }
}
