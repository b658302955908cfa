using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A browser tab that records console errors, script errors, dialogs and requests to other hosts.</summary>
internal sealed class Tab : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly IBrowserContext _context;

    private Tab(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        // Content security policy violations are also reported on the console.
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning") _errors.Enqueue($"console: {message.Text}");
        };
        page.PageError += (_, error) => _errors.Enqueue($"script: {error}");
        page.Dialog += async (_, dialog) =>
        {
            _errors.Enqueue($"dialog: {dialog.Message}");
            await dialog.DismissAsync();
        };
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith("http://127.0.0.1:", StringComparison.Ordinal))
                _errors.Enqueue($"request to another host: {request.Url}");
        };
    }

    public IPage Page { get; }

    public static async Task<Tab> OpenAsync(IBrowser browser, Uri address, DisplayProfile display)
    {
        var context = await browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = address.AbsoluteUri,
            ViewportSize = new ViewportSize { Width = display.Width, Height = 800 },
            ColorScheme = display.IsDark ? ColorScheme.Dark : ColorScheme.Light,
            JavaScriptEnabled = display.RunsScripts,
            ReducedMotion = ReducedMotion.Reduce,
            Permissions = ["clipboard-read", "clipboard-write"],
        });
        // A click may wait for a live update, which the page delays by 20 times the duration of the previous one.
        context.SetDefaultTimeout(90_000);
        return new Tab(context, await context.NewPageAsync());
    }

    /// <summary>Navigates to a path and asserts a successful response.</summary>
    public async Task NavigateAsync(string path)
    {
        var response = await Page.GotoAsync(path);
        // Read the body only on failure: it may be gone if the page has redirected itself.
        if (!response!.Ok) Assert.Fail($"{path}: {response.Status} {await response.TextAsync()}");
    }

    /// <summary>
    /// Asserts that there were no browser errors, no horizontal overflow and no accessibility violations.
    /// </summary>
    public async Task AssertNoFaultsAsync()
    {
        var wide = await Page.EvaluateAsync<string[]>(
            """
            () => document.documentElement.scrollWidth <= document.documentElement.clientWidth ? []
              : [...document.querySelectorAll("body *")]
                .filter(e => e.getBoundingClientRect().right > document.documentElement.clientWidth + 1)
                .map(e => e.outerHTML.slice(0, 200))
            """);
        var found = await Page.RunAxe();
        string[] faults =
        [
            .. _errors, .. wide.Select(element => $"overflows the window: {element}"),
            .. found.Violations.SelectMany(fault => fault.Nodes.Select(node => $"{fault.Help}: {node.Html}")),
        ];
        var size = Page.ViewportSize!;
        Assert.True(faults.Length == 0, $"{Page.Url} at {size.Width} pixels:\n{string.Join('\n', faults)}");
    }

    /// <summary>Clicks the button or link with exactly this name.</summary>
    public Task PressAsync(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true })
        .Or(Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true })).First.ClickAsync();

    /// <summary>Waits until the page's content includes a text.</summary>
    public Task ExpectAsync(string text) => Assertions.Expect(Page.Locator("main")).ToContainTextAsync(text);

    /// <summary>
    /// Asserts that the page has no faults on a dark phone and a light desktop. If WEIGHTSWARM_SCREENSHOTS names a
    /// folder, saves both widths there for review, in both colour schemes.
    /// </summary>
    public async Task CheckLayoutAsync(string name)
    {
        await Page.WaitForLoadStateAsync();
        foreach (var width in new[] { DisplayProfile.Phone.Width, DisplayProfile.Desktop.Width })
        {
            await Page.SetViewportSizeAsync(width, 800);
            if (Environment.GetEnvironmentVariable("WEIGHTSWARM_SCREENSHOTS") is { Length: > 0 } folder)
                foreach (var scheme in new[] { ColorScheme.Light, ColorScheme.Dark })
                {
                    await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
                    var file = $"{folder}/{name}-{width}-{scheme}.png";
                    await Page.ScreenshotAsync(new() { Path = file, FullPage = true });
                }
            await Page.EmulateMediaAsync(
                new() { ColorScheme = width == DisplayProfile.Phone.Width ? ColorScheme.Dark : ColorScheme.Light });
            await AssertNoFaultsAsync();
        }
    }

    /// <summary>Waits for an error page with a text, and forgets the console's report of its HTTP status.</summary>
    public async Task ExpectRefusalAsync(string text)
    {
        await ExpectAsync(text);
        await Eventually.True(() => !_errors.IsEmpty, TimeSpan.FromSeconds(30), () => "the status was not an error");
        Assert.True(_errors.TryDequeue(out var error));
        Assert.Contains("responded with a status of 4", error, StringComparison.Ordinal);
    }

    /// <summary>Returns the clipboard's text.</summary>
    public Task<string> ReadClipboardAsync() => Page.EvaluateAsync<string>("() => navigator.clipboard.readText()");

    /// <summary>Saves a screenshot of the page, or of its top if the page is long.</summary>
    /// <param name="file">The image file to write.</param>
    /// <param name="replacements">Text replacements that hide test data from readers.</param>
    public async Task SaveScreenshotAsync(string file, Dictionary<string, string> replacements)
    {
        await Page.EvaluateAsync(
            """
            polish => {
              const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
              while (texts.nextNode())
                for (const [from, to] of Object.entries(polish))
                  texts.currentNode.data = texts.currentNode.data.replaceAll(from, to);
            }
            """, replacements);
        await Page.SetViewportSizeAsync(Page.ViewportSize!.Width, 1400);
        await Page.ScreenshotAsync(new PageScreenshotOptions { Path = file });
    }

    /// <summary>
    /// Returns the elements' names in tab order. Those without a visible focus outline are prefixed with UNSEEN.
    /// </summary>
    public async Task<IReadOnlyList<string>> GetTabOrderAsync()
    {
        var seen = new List<string>();
        await Page.EvaluateAsync("() => document.activeElement?.blur()");
        while (true)
        {
            await Page.Keyboard.PressAsync("Tab");
            var at = await Page.EvaluateAsync<string>(
                """
                () => {
                  const at = document.activeElement;
                  // Use a property: live updates remove attributes that the server did not send.
                  if (at === document.body || at.walked) return "";
                  at.walked = true;
                  const name = (at.textContent || at.ariaLabel || at.name).trim().replace(/\s+/g, " ");
                  return (getComputedStyle(at).outlineStyle === "none" ? "UNSEEN " : "") + name;
                }
                """);
            if (at.Length == 0) return seen;
            seen.Add(at);
            Assert.True(seen.Count < 1000, $"the tab order does not end: {string.Join(", ", seen.TakeLast(20))}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _context.CloseAsync();
}
