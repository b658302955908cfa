using System.Text.RegularExpressions;
using WeightSwarm.Tests.Cli;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>The dashboard's overview page.</summary>
public class OverviewPageTests
{
    private const string Hostile = "<img src=x onerror=alert(1)>\"'&";

    private static readonly DateTimeOffset _now = DateTimeOffset.FromUnixTimeMilliseconds((long)Samples.SomeTimeMs);

    [Fact]
    public void Heading_WithoutDiagnostics_ReportsNoProblems()
    {
        var page = RenderReadOnly(CreateStatus(), Samples.Health("org/model", "safe", 3));
        Assert.Contains(">No problems</span></h1>", page, StringComparison.Ordinal);
        Assert.Contains("You keep 1 model alive.", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Heading_CountsProblems_ButNotNotes()
    {
        var node = CreateStatus();
        node.Troubles.Add(CreateDiagnostic("donation-away", "attention"));
        node.Troubles.Add(CreateDiagnostic("disk-fails", "danger"));
        node.Troubles.Add(CreateDiagnostic("ports-closed", "note"));
        var page = RenderReadOnly(node);
        Assert.Matches("(?s)>2 problems need attention<.*It is disk-fails</summary>.*donation-away</summary>", page);
        Assert.Contains("Notes (1)", page, StringComparison.Ordinal);
        Assert.Contains("<code>weightswarm mend disk-fails</code>", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Strip_NamesEveryDanger_AlsoOneThatSharesItsRemedy()
    {
        var node = CreateStatus();
        node.Troubles.Add(
            Enumerable.Range(0, 10).Select(n => CreateDiagnostic($"p{n}", n < 5 ? "attention" : "danger")));
        node.Troubles[9].Remedy = node.Troubles[4].Remedy;
        var parts = RenderReadOnly(node).Split("More problems (4)");
        Assert.All(Enumerable.Range(5, 5), n => Assert.Matches($"Danger:.* is p{n}</summary>", parts[0]));
        Assert.DoesNotContain("Danger", parts[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Models_AreListed_ThoseAtRiskFirst()
    {
        var node = CreateStatus();
        node.Reads.Add(new ModelReadInfo { Name = "org/b", InfoHashV2 = "b", Slices = 3 });
        var (fine, last) = (Samples.Health("org/a", "safe", 3), Samples.Health("org/b", "critical", 1));
        last.InfoHashV2 = "b";
        var page = RenderReadOnly(node, fine, last);
        Assert.Matches(new Regex("critical.*the last copy.*safe", RegexOptions.Singleline), page);
    }

    [Fact]
    public void Copies_AreDescribedForScreenReaders()
    {
        var model = Samples.Health("org/model", "thin", 3);
        (model.TargetCopies, model.Verified, model.Fetching) = (6, 2, 1);
        Assert.Contains(
            "Copies: 1 here; 1 elsewhere, checked; 1 elsewhere, not checked yet; 1 downloading; 2 missing",
            RenderReadOnly(CreateStatus(), model), StringComparison.Ordinal);
    }

    [Fact]
    public void Owner_GetsButtons_AndOthersGetCommands()
    {
        var facts = new OverviewPageData(CreateStatus(), [], _now);
        var (owner, reader) = (RenderPage(facts, isOwner: true), RenderPage(facts, isOwner: false));
        Assert.Contains("action=\"/do/pause\"", owner, StringComparison.Ordinal);
        Assert.DoesNotContain("<form", reader, StringComparison.Ordinal);
        Assert.Contains("weightswarm pause 1h", reader, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_WithoutANetwork_ShowsWelcome()
    {
        var node = new StatusReply { Troubles = { CreateDiagnostic("no-network", "attention") } };
        var page = RenderReadOnly(node);
        Assert.Contains(">Welcome</span></h1>", page, StringComparison.Ordinal);
        Assert.Contains("weightswarm network join INVITE", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void UntrustedText_IsEscapedEverywhere(bool isOwner)
    {
        var node = CreateStatus();
        node.Network.Name = Hostile;
        node.Reads[0].Name = Hostile;
        node.Donations.Add(new DonationInfo { Path = $"/{Hostile}", QuotaBytes = 10, State = "present" });
        node.Donations.Add(new DonationInfo { Path = $"/b{Hostile}", State = "away", Reason = Hostile });
        node.Troubles.Add(new TroubleInfo
        {
            Name = Hostile,
            Gravity = "danger",
            About = Hostile,
            Text = Hostile,
            Remedy = $"`{Hostile}`",
        });
        node.Paused.Add(new PauseReasonInfo { Name = Hostile, Text = Hostile });
        var model = Samples.Health(Hostile, "thin", 1);
        model.LastDrill = new DrillInfo { AtMs = 1, Outcome = Hostile };
        var facts = new OverviewPageData(node, [CreateRow(node, model)], _now) { Members = [new(Hostile, true, 1)] };
        var page = RenderPage(facts, isOwner);
        Assert.DoesNotContain("<img src=x", page, StringComparison.Ordinal);
        Assert.DoesNotContain("\"'&", page, StringComparison.Ordinal);
        Assert.True(Regex.Count(page, "&lt;img src=x") >= 8, page);
    }

    [Theory]
    [InlineData("owner", true)]
    [InlineData("monthly-cap", false)]
    [InlineData("battery", false)]
    public void Resume_IsOfferedOnlyForAPauseThatItEnds(string reason, bool isOffered)
    {
        var node = CreateStatus();
        node.Paused.Add(new PauseReasonInfo { Name = reason, Text = "for now", Remedy = "plug it in" });

        var page = RenderReadOnly(node);

        Assert.Equal(isOffered, page.Contains("weightswarm resume", StringComparison.Ordinal));
        Assert.Equal(!isOffered, page.Contains("Plug it in", StringComparison.Ordinal));
    }

    /// <summary>The Content-Security-Policy sent with each page forbids both, so they would have no effect.</summary>
    [Fact]
    public void Page_HasNoInlineStyleOrScript()
    {
        var page = RenderReadOnly(CreateStatus(), Samples.Health("org/model", "safe", 3));
        Assert.DoesNotMatch(new Regex(@"\sstyle=|\son\w+=|<style|<script(?! src=""/assets/)"), page);
    }

    private static StatusReply CreateStatus() => new()
    {
        Network = new NetworkInfo { Name = "friends", CharterKnown = true },
        NodesKnown = 5,
        NodesOnline = 4,
        ModelsHeld = 1,
        BytesHeld = 3_000_000_000,
        Reads =
        {
            new ModelReadInfo { Name = "org/model", InfoHashV2 = Samples.HashV2, Slices = 3, ReadMs = 1 },
        },
    };

    private static TroubleInfo CreateDiagnostic(string name, string severity) => new()
    {
        Name = name,
        Gravity = severity,
        Text = $"It is {name}",
        Remedy = $"Mend it: `weightswarm mend {name}`",
        Brief = $"it is {name}",
    };

    private static string RenderReadOnly(StatusReply node, params ModelHealth[] models) =>
        RenderPage(new(node, [.. models.Select(model => CreateRow(node, model))], _now), isOwner: false);

    private static ModelRow CreateRow(StatusReply node, ModelHealth model) => new(
        new() { Name = model.Name, InfoHashV2 = model.InfoHashV2, Slices = model.Slices }, model,
        node.Reads.FirstOrDefault(read => read.InfoHashV2 == model.InfoHashV2));

    private static string RenderPage(OverviewPageData facts, bool isOwner) =>
        OverviewPage.Render(facts, new DashboardActionControls(isOwner)).Render().ToString();
}
