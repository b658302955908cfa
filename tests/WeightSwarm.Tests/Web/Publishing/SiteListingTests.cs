using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Publishing;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Web.Publishing;

/// <summary>The facts that a published site shows about a model.</summary>
public sealed class SiteListingTests
{
    private const long Hour = 3_600_000;

    private readonly EntryRedactor _redactor = new(new HashSet<string> { "93.184.216.34", "hub.example.org" });

    [Theory]
    [InlineData(8 * Hour, false)]
    [InlineData(30 * Hour, true)]
    public void OfflineHolders_AreNotSafe_ButAtRiskOnlyAfterANight(long absentMs, bool isAtRisk)
    {
        var model = List(
            Create(copies: 2).Node(1).Node(2, absentMs).Node(3, absentMs).Holds(2, 0, 1).Holds(3, 0, 1), 99 * Hour);
        Assert.Equal(("unreachable", 2, isAtRisk), (model.Site.Health, model.Site.Copies, model.IsAtRisk));
    }

    [Theory]
    [InlineData(1_000, "unknown", false)]
    [InlineData(Hour, "lost", true)]
    public void ModelWithoutHolders_IsNotLostDuringStartup(long awakeMs, string health, bool isAtRisk)
    {
        var model = List(Create(copies: 2).Nodes(1, 2), awakeMs);
        Assert.Equal((health, isAtRisk), (model.Site.Health, model.IsAtRisk));
    }

    [Fact]
    public void PausedHolders_AreNamed_AndDoNotPreserveTheModel()
    {
        var view = Create(copies: 2).Nodes(1, 3).Holds(2, 0, 1).Holds(3, 0, 1).SeenBy(1);
        foreach (var id in new[] { Id(2), Id(3) })
            view = view with { Nodes = view.Nodes.SetItem(id, view.Nodes[id] with { PausedSinceMs = Now.UnixMs }) };

        var model = Assert.Single(SiteListing.Create(PeerReachability.FromView(view, Now), _redactor, true));

        Assert.Equal("copies unreachable (2 paused)", SitePages.FormatHealth(model));
    }

    [Fact]
    public void ModelThatIsBeingChecked_IsNotPublishedAsLost()
    {
        var view = Create(copies: 2).Nodes(1, 2).SeenBy(1);
        view = view with { Unchecked = view.Unchecked.Add(view.Models[0].Entry.ModelId, null) };

        var model = Assert.Single(SiteListing.Create(PeerReachability.FromView(view, Now), _redactor, true));

        Assert.Equal(("unknown", false), (model.Site.Health, model.IsAtRisk));
    }

    [Theory]
    [InlineData("https://huggingface.co/org/llama/resolve/main/", true)]
    [InlineData("http://192.168.1.5/llama/", false)]
    [InlineData("http://[fd00::1]/llama/", false)]
    [InlineData("http://100.64.1.2/llama/", false)]
    [InlineData("http://93.184.216.34:8080/llama/", false)]
    [InlineData("http://HUB.example.org/llama/", false)]
    [InlineData("http://nas/llama/", false)]
    [InlineData("http://nas.local./llama/", false)]
    [InlineData("https://me:secret@example.org/llama/", false)]
    [InlineData("https://example.org/llama/?token=secret", false)]
    [InlineData("/home/llama:8b", false)]
    [InlineData("nas:/srv/llama", false)]
    public void OriginAndSource_AreShownOnlyIfPublic(string text, bool isShown)
    {
        var entry = _redactor.Redact(Model(0, 2) with { Model = "org/llama", Origin = text, Source = text });
        Assert.Equal(isShown ? (text, text) : ("", ""), (entry.Origin, entry.Source));
    }

    [Theory]
    [InlineData("llama:8b", "llama:8b")]
    [InlineData("hf.co/org/llama:Q4", "hf.co/org/llama:Q4")]
    [InlineData("10.0.0.2:5000/org/llama:8b", "org/llama:8b")]
    public void OllamaName_LosesOnlyAPrivateRegistry(string source, string shown) =>
        Assert.Equal(shown, _redactor.Redact(Model(0, 2) with { Model = "org/llama", Source = source }).Source);

    [Theory]
    [InlineData(new[] { 0, 1 }, 0, false)]
    [InlineData(new[] { 0, 1 }, 8 * Hour, false)]
    [InlineData(new[] { 0, 1 }, 30 * Hour, true)]
    [InlineData(new[] { 0 }, 0, true)]
    public void Visitors_NeedEverySlice_OnANodeWithOpenPorts(int[] openSlices, long absentMs, bool isShutOut)
    {
        var view = Create(copies: 2).Node(1).Node(2, absentMs).Holds(1, 0, 1).Holds(2, openSlices).SeenBy(1);
        var reach = new PeerReachability(view, PeerReachability.FromView(view, Now).Connectivity, Now)
        {
            AwakeMs = 99 * Hour,
        };

        Assert.Equal(isShutOut, new OutsiderReach(reach).ListShutOut(node => node == Id(2)).Any());
    }

    [Theory]
    [InlineData("https://example.org/", "/www/html/weightswarm", "https://example.org/weightswarm/")]
    [InlineData("https://example.org/weightswarm/", "/www/html/weightswarm", "https://example.org/weightswarm/")]
    [InlineData("https://weightswarm/", "/www/html/weightswarm", "https://weightswarm/weightswarm/")]
    [InlineData("http://x.org/weightswarm/", "/www/weightswarm/weightswarm", "http://x.org/weightswarm/weightswarm/")]
    public void Url_LeadsToTheServicesSubfolder(string given, string subfolder, string used) =>
        Assert.Equal(used, SiteRequestValidator.AddSubfolder(given, subfolder));

    [Fact]
    public void Name_LeadsToMain_NotToANewerPullRequest_AndIsNotCalledSafe()
    {
        ListedModel[] versions = [CreateVersion(2, "refs/pr/1"), CreateVersion(1, "main")];

        var sorted = ListedModel.Sort(versions);

        var html = SiteModelList.Render("listed", "Models", sorted).ToString();
        Assert.Contains($"{versions[1].GetPath(SitePages.Index)}\"><bdi>org/m", html);
        Assert.DoesNotContain("safe", html);

        static ListedModel CreateVersion(int number, string branch)
        {
            var entry = Model(number, slices: 1) with { Model = "org/m", Revision = $"{number:x40}" };
            entry = entry with { Aliases = entry.Aliases with { Refs = [new GitRef(branch, IsTag: false, number)] } };
            return new ListedModel(new SiteModel(entry) { AddedMs = number, Health = "safe" }, "", false, false);
        }
    }

    [Fact]
    public void BranchesAndTags_AreShownOnlyWhereTheyPointNow()
    {
        var old = Model(1, slices: 1) with { Model = "org/m", Revision = "old", Aliases = See(1, "main", "dev", "v1") };
        var next = Model(2, slices: 1) with { Model = "org/m", Revision = "next", Aliases = See(2, "main", "dev") };
        var fix = new CommitAttachment("org/m", new string('c', 40), next.ManifestHash, 1, 1, 3);
        CatalogueEntry[] entries = [old, next.Attach([fix with { Aliases = See(3, "main") }])];
        var refs = MainHistory.ListRefs(entries);
        var models = entries.Select(entry => new ListedModel(new SiteModel(entry), "", false, false) { Refs = refs });

        var index = SiteModelList.Render("listed", "Models", models).ToString();
        var relatives = SiteModelPage.RenderRelatives(models.First() with { Relatives = [.. models] }).ToString();

        foreach (var html in new[] { index, relatives })
        {
            Assert.Contains("old (v1)", html);
            Assert.Contains("next (dev)", html);
            Assert.Contains("cccccccccccc (main)", html);
        }

        static ModelAliases See(long seenMs, params string[] names) =>
            ModelAliases.Create(names.Select(name => new GitRef(name, IsTag: false, seenMs)), []);
    }

    private static SwarmFixture Create(int copies) =>
        new SwarmFixture().WithCopies(copies, timings: TimingProfile.Real).With(Model(0, slices: 2));

    private ListedModel List(SwarmFixture swarm, long awakeMs)
    {
        var reach = PeerReachability.FromView(swarm.SeenBy(1), Now);
        return Assert.Single(SiteListing.Create(
            new(reach.View, reach.Connectivity, Now) { AwakeMs = awakeMs }, _redactor, isCaughtUp: false));
    }
}
