using System.Text.Json;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>An owner who is signed in to the daemon on a state folder, and presses the buttons of problems.</summary>
internal sealed class OwnerBrowser(Swarm swarm, string state, string? networkNamespace = null) : IDisposable
{
    private WebUser? _user;

    public async Task<WebPage> OpenOverviewAsync()
    {
        _user ??= await WebUser.SignInAsOwnerAsync(state, networkNamespace);
        return (await _user.OpenAsync()).Succeeded();
    }

    /// <summary>
    /// Presses a problem's button, and returns the last page. If the button leads to a preview, asserts that nothing
    /// has changed yet, fills in the fields and confirms.
    /// </summary>
    public async Task<WebPage> PressAsync(
        ReportedProblem problem, RemedyActionKind kind, params (string Name, string Value)[] typed)
    {
        var choice = await WaitForButtonAsync(problem, kind);
        var before = await ListDecisionsAsync();
        var page = (await choice.PressAsync(label: ".")).Succeeded();
        if (!IsPreview(page)) return page;

        await swarm.SettleAsync();
        // A follow rule may add models meanwhile.
        Assert.Empty(before.Except(await ListDecisionsAsync()));
        await AssertStillShownAsync(problem);
        return (await page.ConfirmAsync(typed)).Succeeded();
    }

    /// <summary>Waits until the overview offers a button for a problem, and returns that choice.</summary>
    public async Task<WebPage> WaitForButtonAsync(ReportedProblem problem, RemedyActionKind kind)
    {
        WebPage? choice = null;
        await swarm.UntilAsync(
            async () => (choice = (await FindAsync(problem))?.Find("data-action", kind.ToName())) is not null,
            $"the overview to offer {kind} for {problem}");
        return choice!;
    }

    /// <summary>Asserts that a preview has not cleared a problem. One read can miss a problem that regroups.</summary>
    public Task AssertStillShownAsync(ReportedProblem problem) => swarm.UntilAsync(
        async () => await FindAsync(problem) is not null, $"the overview to show {problem} after the preview");

    public void Dispose() => _user?.Dispose();

    /// <summary>Returns the overview's entry for a problem, or for its group; null if there is none.</summary>
    private async Task<WebPage?> FindAsync(ReportedProblem problem)
    {
        var overview = await OpenOverviewAsync();
        var reported = ReportedProblem.ReadAll(await AskAsync("status"))
            .Select(one => new TroubleInfo { Name = one.Name, About = one.About, Remedy = one.Remedy });
        return DiagnosticGrouper.Group(reported).Where(group => group.Any(IsProblem)).SelectMany(group => group)
            .OrderByDescending(IsProblem).Select(one => overview.Find("data-key", $"{one.Name} {one.About}"))
            .FirstOrDefault(entry => entry is not null);

        bool IsProblem(TroubleInfo one) => one.Name == problem.Name && one.About == problem.About;
    }

    private static bool IsPreview(WebPage page) =>
        page.Path.StartsWith("/do/review-", StringComparison.Ordinal) || page.Path == "/do/change-rule";

    /// <summary>Lists the network's rules, the donations and the catalogue, which only an order changes.</summary>
    private async Task<List<string>> ListDecisionsAsync()
    {
        var (status, catalogue) = (await AskAsync("status"), await AskAsync("ls"));
        var donations = status.GetProperty("donations").EnumerateArray();
        var models = catalogue.GetProperty("models").EnumerateArray().Where(one => Read(one, "state") == "active");
        return
        [
            Read(status, "network"),
            string.Join(", ", donations.Select(one => Read(one, "path", "quota_bytes", "deadline"))),
            .. models.Select(one => Read(one, "info_hash_v2")),
        ];
    }

    private static string Read(JsonElement item, params string[] fields) =>
        string.Join(' ', fields.Select(name => item.TryGetProperty(name, out var value) ? value.ToString() : ""));

    private async Task<JsonElement> AskAsync(string command) =>
        (await CommandLineUnderTest.RunAsync(["--state", state, "--json", command])).Succeeded().Json;
}
