using Microsoft.Playwright;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>
/// Makes the manual's picture of the overview. The page is the real one, but its data is an example, because a test
/// cannot store terabytes. The sizes are approximate, and the revisions are made up.
/// </summary>
internal static class ExampleOverview
{
    private const ulong MB = 1_000_000, TB = 1_000_000 * MB;

    private static readonly DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddYears(56);

    private static readonly ModelRow[] _models =
    [
        CreateRow("Qwen/Qwen3-32B", 65_500, "Apache-2.0", isHere: true),
        CreateRow("allenai/OLMo-2-1124-13B", 54_900, "Apache-2.0", isHere: false),
        CreateRow("deepseek-ai/DeepSeek-R1", 688_600, "MIT", isHere: true),
        CreateRow("microsoft/phi-4", 29_300, "MIT", isHere: true, isPinned: true),
        CreateRow("mistralai/Mixtral-8x7B-v0.1", 190_500, "Apache-2.0", isHere: false),
        CreateRow("openai/gpt-oss-120b", 195_800, "Apache-2.0", isHere: true),
    ];

    /// <summary>Replaces the overview in a browser page with the example, and saves its first screen.</summary>
    public static async Task SaveAsync(IPage page, string file)
    {
        var held = _models.Where(row => row.Read is not null).ToList();
        var node = new StatusReply
        {
            Network = new NetworkInfo { Name = "open-weights", CharterKnown = true },
            NodesKnown = 3,
            NodesOnline = 3,
            ModelsHeld = (uint)held.Count,
            Inbound = new() { Summary = "Other nodes can connect to you." },
            Traffic = new() { Up = 4_200_000, Down = 18_000 },
        };
        node.Donations.Add(
            new DonationInfo { QuotaBytes = 2 * TB, UsedBytes = (ulong)held.Sum(row => (long)row.Model.Bytes) });
        var data = new OverviewPageData(node, _models, _now)
        {
            Members =
            [
                CreateMember("attic-nas", 2), CreateMember("office-rack", 8), CreateMember("garage-pi", 1),
                CreateMember("lab-server", 4),
            ],
        };
        var overview = OverviewPage.Render(data, DashboardActionControls.Owner) with { NodeName = "attic-nas" };
        await page.RouteAsync(
            page.Url, route => route.FulfillAsync(new() { ContentType = "text/html", Body = $"{overview.Render()}" }));
        // At this width, the details of each model fit on one line.
        await page.SetViewportSizeAsync(1200, page.ViewportSize!.Height);
        await page.ReloadAsync();
        var below = await page.Locator("#controls").BoundingBoxAsync();
        await page.SetViewportSizeAsync(page.ViewportSize!.Width, (int)below!.Y - 1);
        await page.ScreenshotAsync(new() { Path = file });
    }

    private static MemberSummary CreateMember(string name, ulong terabytes) => new(
        $"{name} ({new NodeId(Hash256.Compute(System.Text.Encoding.UTF8.GetBytes(name))).ShortId})", IsOnline: true,
        terabytes * TB);

    private static ModelRow CreateRow(string name, ulong megabytes, string licence, bool isHere, bool isPinned = false)
    {
        var readMs = (ulong)_now.AddDays(-2 - name.Length % 7).ToUnixTimeMilliseconds();
        return new ModelRow(
            new()
            {
                Name = name,
                Revision = $"{Hash256.Compute(System.Text.Encoding.UTF8.GetBytes(name))}"[..40],
                Bytes = megabytes * MB,
                Licence = licence,
                Slices = 1,
                Pinned = isPinned,
            },
            new() { Risk = "safe", Slices = 1, TargetCopies = 3, Counted = 3, Online = 3, Verified = 3, Whole = 3 },
            isHere ? new() { Slices = 1, ReadMs = readMs } : null);
    }
}
