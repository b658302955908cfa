using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A tab of the browser, which takes down everything that the browser complains of.</summary>
internal sealed class Tab : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _complaints = new();
    private readonly IBrowserContext _context;

    private Tab(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        // A breach of the content security policy is told on the console, too.
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning") _complaints.Enqueue($"console: {message.Text}");
        };
        page.PageError += (_, error) => _complaints.Enqueue($"script: {error}");
        page.Dialog += async (_, dialog) =>
        {
            _complaints.Enqueue($"dialog: {dialog.Message}");
            await dialog.DismissAsync();
        };
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith("http://127.0.0.1:", StringComparison.Ordinal))
                _complaints.Enqueue($"request to another host: {request.Url}");
        };
    }

    public IPage Page { get; }

    public static async Task<Tab> OpenAsync(IBrowser browser, Uri address, Look look)
    {
        var context = await browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = address.AbsoluteUri,
            ViewportSize = new ViewportSize { Width = look.Width, Height = 800 },
            ColorScheme = look.IsDark ? ColorScheme.Dark : ColorScheme.Light,
            ReducedMotion = ReducedMotion.Reduce,
            Permissions = ["clipboard-read", "clipboard-write"],
        });
        return new Tab(context, await context.NewPageAsync());
    }

    /// <summary>Goes to a path, which must answer.</summary>
    public async Task GoAsync(string path)
    {
        var response = await Page.GotoAsync(path);
        // Read only then: a page that leads on by itself may have taken its text with it.
        if (!response!.Ok) Assert.Fail($"{path}: {response.Status} {await response.TextAsync()}");
    }

    /// <summary>Fails when the browser complained, when the page is wider than the window, or when somebody who needs
    /// help to see, hear or move could not use it.</summary>
    public async Task AssertWholeAsync()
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
            .. _complaints, .. wide.Select(element => $"beyond the edge: {element}"),
            .. found.Violations.SelectMany(fault => fault.Nodes.Select(node => $"{fault.Help}: {node.Html}")),
        ];
        var size = Page.ViewportSize!;
        Assert.True(faults.Length == 0, $"{Page.Url} at {size.Width} pixels:\n{string.Join('\n', faults)}");
    }

    /// <summary>What was copied last.</summary>
    public Task<string> CopiedAsync() => Page.EvaluateAsync<string>("() => navigator.clipboard.readText()");

    /// <summary>Makes a picture of the page, or of its upper part where it is long.</summary>
    /// <param name="file">Where to.</param>
    /// <param name="polish">Texts of the test, and what readers are to see in their place.</param>
    public async Task SaveAsync(string file, Dictionary<string, string> polish)
    {
        await Page.EvaluateAsync(
            """
            polish => {
              const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
              while (texts.nextNode())
                for (const [from, to] of Object.entries(polish))
                  texts.currentNode.data = texts.currentNode.data.replaceAll(from, to);
            }
            """, polish);
        await Page.SetViewportSizeAsync(Page.ViewportSize!.Width, 1400);
        await Page.ScreenshotAsync(new PageScreenshotOptions { Path = file });
    }

    /// <summary>What the tab key leads to, in order; each must be seen to have the focus.</summary>
    public async Task<IReadOnlyList<string>> WalkAsync()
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
                  // No attribute: the page takes away what the server does not send.
                  if (at === document.body || at.walked) return "";
                  at.walked = true;
                  const name = (at.textContent || at.ariaLabel || at.name).trim().replace(/\s+/g, " ");
                  return (getComputedStyle(at).outlineStyle === "none" ? "UNSEEN " : "") + name;
                }
                """);
            if (at.Length == 0) return seen;
            seen.Add(at);
            Assert.True(seen.Count < 1000, $"the tab key never comes back: {string.Join(", ", seen.TakeLast(20))}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _context.CloseAsync();
}
