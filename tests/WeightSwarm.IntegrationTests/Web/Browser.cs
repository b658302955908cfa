using System.Diagnostics;
using System.Text.Json;
using Microsoft.Playwright;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Debian's Chromium, headless and restricted to loopback.</summary>
internal sealed class Browser : IAsyncDisposable
{
    /// <summary>Chromium without its user interface, which the full browser builds even in headless mode.</summary>
    public const string Program = "/usr/bin/chromium-headless-shell";

    private readonly IPlaywright _driver;
    private readonly IBrowser _browser;

    private Browser(IPlaywright driver, IBrowser browser) => (_driver, _browser) = (driver, browser);

    public static async Task<Browser> StartAsync()
    {
        Prerequisites.RequireTool(Program);
        // The default of five seconds is too short on a busy machine.
        Assertions.SetDefaultExpectTimeout(60_000);
        var driver = await Playwright.CreateAsync();
        var environment = new ProcessStartInfo().Environment.ToDictionary(pair => pair.Key, pair => pair.Value ?? "");
        // Without a UTF-8 locale, Chromium never finishes the download of a file whose name is not ASCII.
        environment["LC_ALL"] = "C.UTF-8";
        return new Browser(driver, await driver.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = Program,
            Env = environment,
            Args =
            [
                "--no-first-run", "--disable-background-networking", "--disable-component-update",
                // Requests to other hosts go to a closed port.
                "--proxy-server=127.0.0.1:9", "--proxy-bypass-list=127.0.0.1",
                "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1",
            ],
        }));
    }

    /// <summary>Opens a tab with its own cookies; paths are relative to the given address.</summary>
    public async Task<Tab> OpenAsync(Uri address, DisplayProfile display) =>
        await Tab.OpenAsync(_browser, address, display);

    /// <summary>Follows the link in the output of <c>open</c>, and returns a tab with the owner's overview.</summary>
    public async Task<Tab> SignInAsync(JsonElement opened, DisplayProfile display)
    {
        var link = new Uri(opened.GetProperty("address").GetString()!);
        var tab = await OpenAsync(new Uri(link, "/"), display);
        await tab.NavigateAsync(link.PathAndQuery);
        // The link redirects to the overview, possibly before a wait for that event could start, so poll.
        await Eventually.True(
            () => new Uri(tab.Page.Url).Query.Length == 0, TimeSpan.FromSeconds(30), () => tab.Page.Url);
        await Eventually.True(
            () => tab.Page.EvaluateAsync<bool>("document.readyState === 'complete'"), TimeSpan.FromSeconds(30),
            () => "the overview is still loading");
        return tab;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _browser.CloseAsync();
        _driver.Dispose();
    }
}

/// <summary>Window width in pixels and colour scheme of a browser.</summary>
internal sealed record DisplayProfile(int Width, bool IsDark)
{
    public bool RunsScripts { get; init; } = true;

    public static DisplayProfile Phone { get; } = new(360, IsDark: true);
    public static DisplayProfile Desktop { get; } = new(1400, IsDark: false);
}
