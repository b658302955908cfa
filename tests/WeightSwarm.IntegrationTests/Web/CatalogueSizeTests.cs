using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>The dashboard with 0, 60 and 2,000 models, in a real browser.</summary>
public sealed class CatalogueSizeTests(BrowserFixture fixture, ITestOutputHelper output)
    : IClassFixture<BrowserFixture>, IDisposable
{
    private const int MaxHeight = 2_400, MaxPageCharacters = 60_000;

    private readonly WorkFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact, Trait("takes", "long")]
    public async Task Dashboard_WithoutModels_GuidesTheOwnerToTheAddForm()
    {
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await using var tab = await SignInAsync(node);
        await tab.CheckLayoutAsync("welcome");
        await tab.PressAsync("Catalogue");
        await tab.ExpectAsync("The catalogue has no models yet");

        await node.AskAsync("network", "create", "home");
        await tab.PressAsync("Overview");
        await CheckOverviewAsync(tab, 0);
        await tab.PressAsync("Catalogue");
        await tab.PressAsync("Add the first one");
        await Assertions.Expect(tab.Page.GetByLabel("Name on Hugging Face")).ToBeVisibleAsync();
    }

    [Fact, Trait("takes", "long")]
    public async Task SixtyModels_FitOnShortPages_WithOneWarning()
    {
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "home");
        await node.AskAsync("donate", "100MB");
        for (var number = 0; number < 60; number++)
            await node.AskAsync(
                "add", ModelFolder.Create(_folder.At($"m{number}"), number, shards: 1, 1000 * (number + 1)),
                "--name", $"acme/m-{number}", "--licence", number % 20 == 0 ? "Apache-2.0" : "MIT");
        await using var tab = await SignInAsync(node);

        await CheckOverviewAsync(tab, 60);
        // A node that has never had a peer gets one next step, instead of a warning on the list.
        await Assertions.Expect(tab.Page.Locator(".troubles summary").GetByText("get a second copy"))
            .ToHaveCountAsync(1);
        await tab.PressAsync("All 60 models");
        await tab.ExpectAsync("1–20 of 60");
        await Assertions.Expect(tab.Page.GetByText("No other node can take a copy")).ToHaveCountAsync(0);
        await CheckPageAsync(tab, "catalogue-60");

        await tab.PressAsync("Size");
        await Assertions.Expect(GetNames(tab).First).ToHaveTextAsync("acme/m-59");
        await tab.PressAsync("Next");
        await Assertions.Expect(GetNames(tab).First).ToHaveTextAsync("acme/m-39");
        await SearchAsync(tab, "APACHE acme");
        await Assertions.Expect(GetNames(tab)).ToHaveTextAsync(["acme/m-40", "acme/m-20", "acme/m-0"]);
        await SearchAsync(tab, "https://huggingface.co/acme/m-20/tree/main");
        await Assertions.Expect(GetNames(tab)).ToHaveTextAsync(["acme/m-20"]);

        await tab.PressAsync("Overview");
        await tab.ExpectAsync("No problems");
        await tab.ExpectAsync("the last copy");
        await Assertions.Expect(tab.Page.Locator(".warnings")).ToHaveCountAsync(0);
    }

    [Fact, Trait("takes", "long")]
    public async Task TwoThousandModels_AreSearchedAndPaged_OnPagesOfTheSameSize()
    {
        await using var node = await InProcessDaemon.StartAsync(_folder.At("state"));
        await node.AskAsync("network", "create", "large");
        // Until the owner decides about a donation, the first steps come before the models.
        await node.AskAsync("donate", "100MB");
        await SyntheticCatalogue.HoldModelsAsync(node, 0, 2_000);
        await using var tab = await SignInAsync(node);

        await CheckOverviewAsync(tab, 2_000);
        await tab.PressAsync("Catalogue");
        await tab.PressAsync("Last");
        await tab.ExpectAsync("1981–2000 of 2000");
        await CheckPageAsync(tab, "catalogue-2000");
        await SearchAsync(tab, "m-1234");
        await Assertions.Expect(GetNames(tab)).ToHaveTextAsync(["acme/m-1234"]);
        await SearchAsync(tab, DashboardFixture.Hostile);
        await tab.ExpectAsync("No model matches");
        await tab.AssertNoFaultsAsync();
    }

    private static ILocator GetNames(Tab tab) => tab.Page.Locator(".model .name bdi");

    private static async Task SearchAsync(Tab tab, string text)
    {
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync(text);
        await tab.PressAsync("Search");
    }

    private async Task CheckOverviewAsync(Tab tab, int models)
    {
        await tab.Page.SetViewportSizeAsync(DisplayProfile.Phone.Width, 640);
        await Assertions.Expect(tab.Page.GetByText("Pause for an hour")).ToBeInViewportAsync();
        await Assertions.Expect(tab.Page.Locator(".usage")).ToBeInViewportAsync();
        if (models > 0) await Assertions.Expect(GetNames(tab).First).ToBeInViewportAsync();
        await CheckPageAsync(tab, $"overview-{models}");
    }

    private async Task CheckPageAsync(Tab tab, string name)
    {
        await tab.CheckLayoutAsync(name);
        Assert.InRange(await tab.Page.EvaluateAsync<int>("document.documentElement.scrollHeight"), 0, MaxHeight);
        Assert.InRange((await tab.Page.ContentAsync()).Length, 0, MaxPageCharacters);
        var fastestMs = await tab.Page.EvaluateAsync<double>(
            """
            async () => {
              let fastest = Infinity;
              for (let round = 0; round < 5; round++) {
                const started = performance.now();
                await (await fetch(location.href)).text();
                fastest = Math.min(fastest, performance.now() - started);
              }
              return fastest;
            }
            """);
        output.WriteLine($"{name}: {fastestMs:0} ms");
    }

    private async Task<Tab> SignInAsync(InProcessDaemon node) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), DisplayProfile.Desktop);
}
