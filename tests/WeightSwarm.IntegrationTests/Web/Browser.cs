using Microsoft.Playwright;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Debian's Chromium without a screen. It asks nobody but this machine.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private const string Program = "/usr/bin/chromium";

    private readonly IPlaywright _driver;
    private readonly IBrowser _browser;

    private Browser(IPlaywright driver, IBrowser browser) => (_driver, _browser) = (driver, browser);

    public static async Task<Browser> StartAsync()
    {
        Assert.True(File.Exists(Program), $"{Program} is not there: run deploy/packages --tests");
        // Its own five seconds are too few on a busy machine.
        Assertions.SetDefaultExpectTimeout(60_000);
        var driver = await Playwright.CreateAsync();
        return new Browser(driver, await driver.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = Program,
            Args =
            [
                "--no-first-run", "--disable-background-networking", "--disable-component-update",
                // Whatever it wants of others goes to a port at which nobody answers.
                "--proxy-server=127.0.0.1:9", "--proxy-bypass-list=127.0.0.1",
                "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1",
            ],
        }));
    }

    /// <summary>A tab of its own, without the cookies of others.</summary>
    /// <param name="address">What paths are relative to.</param>
    /// <param name="look">How its user sees.</param>
    public async Task<Tab> OpenAsync(Uri address, Look look) => await Tab.OpenAsync(_browser, address, look);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _browser.CloseAsync();
        _driver.Dispose();
    }
}

/// <summary>How somebody sees a page.</summary>
/// <param name="Width">Of the window, in pixels.</param>
/// <param name="IsDark">The system is set to dark.</param>
internal sealed record Look(int Width, bool IsDark)
{
    public static Look Phone { get; } = new(360, IsDark: true);
    public static Look Desk { get; } = new(1400, IsDark: false);
}
