using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.OriginChecks;
using WeightSwarm.Import.Sites;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>Tests which repositories a follow rule adds, and in which order.</summary>
public sealed class FollowPlanTests
{
    private const long Now = 1_800_000_000_000;

    private static readonly string _first = new('a', 40), _second = new('b', 40);
    private static readonly FollowRule _rule = FollowRule.Create("lab", "https://hub.example", isOnce: false);

    [Theory]
    [InlineData("https://hub.example/", FollowStatus.Preserved, FollowCode.Arriving, "0 B of 100 B")]
    [InlineData("", FollowStatus.Skipped, FollowCode.Gone, "only 0 B of 100 B arrived")]
    public void ModelThatHasNotArrived_IsNotDownloadedAgain(
        string origin, FollowStatus status, FollowCode code, string reason)
    {
        var entry = Entry("new") with { IsArriving = true, Origin = origin, SliceLeaves = [1] };

        var decision = Assert.Single(new FollowPlan(Inspect(Start(Listed("new"))), Context([entry])).Decisions);

        Assert.Equal((status, code, reason), (decision.Status, decision.Code, decision.Reason));
    }

    [Fact]
    public void NewRelease_ComesFirst_ThenRecentModels_ThenTheRest()
    {
        ListedRepository[] old = [Listed("liked", likes: 90_000), Listed("recent") with { CreatedMs = Now - 1 }];
        // It was created as long ago as the others, while it was private.
        var state = Inspect(Start(old).WithListing([.. old, Listed("new")], Now), ("recent", 10_000), ("new", 10_000));

        var plan = new FollowPlan(state, Context());

        Assert.Equal(["lab/new", "lab/recent", "lab/liked"], plan.Decisions.Select(d => d.Repository.Name));
        Assert.Equal("lab/new", plan.ListNext(isNew: true, mayDownload: true).First().Repository.Name);
        Assert.Equal("lab/recent", plan.ListNext(isNew: false, mayDownload: true).First().Repository.Name);
    }

    [Fact]
    public void Models_ThatAreUnlistedOrNewlyGated_AreDueForAnOriginCheck()
    {
        var state = Start(Listed("kept"), Listed("deleted"), Listed("closed"), Listed("gated")).WithListing(
            [Listed("kept"), Listed("closed") with { IsGated = true }, Listed("gated") with { IsGated = true }], Now);
        // Only the download of a public model records its URL.
        static CatalogueEntry Create(string name, string origin = "https://hub.example/") =>
            Entry(name) with { Origin = origin, Completeness = ModelFileSetCompleteness.Commit };
        var context = Context([Create("kept"), Create("deleted"), Create("closed"), Create("gated", origin: "")]);

        var suspects = OriginSuspects.ListSuspects(new FollowPlan(state, context));

        Assert.Equal(["lab/closed", "lab/deleted"], suspects.Select(model => model.Entry.Model).Order());
    }

    [Fact]
    public void CardEdit_OfAQueuedModel_DoesNotMakeItANewRelease() => Assert.False(
        Inspect(Start(Listed("m"))).WithListing([Listed("m") with { Commit = _second }], Now)
            .Repositories["lab/m"].IsNew);

    [Theory]
    [InlineData("default", "Apache-2.0", true)]
    [InlineData("default", "CC-BY-SA-4.0", true)]
    [InlineData("default", "CC-BY-NC-4.0", false)]
    [InlineData("default", "LicenseRef-other", false)]
    [InlineData("default", "MIT AND LicenseRef-llama3", false)]
    [InlineData("default", "MIT OR LicenseRef-llama3", true)]
    [InlineData("llama*", "LicenseRef-llama3.1", true)]
    [InlineData("llama*", "MIT", false)]
    [InlineData("default, llama*", "MIT AND LicenseRef-llama3", true)]
    [InlineData("Apache 2.0", "Apache-2.0", true)]
    [InlineData("*", "", false)]
    public void Licence_MustBeCovered(string option, string licence, bool isAccepted) =>
        Assert.Equal(isAccepted, _rule.With(new() { Licences = { option } }).Accepts(licence));

    [Fact]
    public void Budget_CountsCataloguedAndRunningModels_AndSmallerOnesStillFit()
    {
        var state = Inspect(Start(Listed("done"), Listed("running"), Listed("big", 99), Listed("small")), ("big", 101))
            .Change(one => one.Name is "lab/done" or "lab/running" ? one with { ChargedBytes = 100 } : one);
        var job = CreateJob("lab/running");

        var plan = new FollowPlan(
            state with { Rule = _rule with { BudgetBytes = 400 } }, Context([Entry("done")], jobs: [new(job, "")]));

        Assert.Equal((200, 100), (plan.UsedBytes, plan.IntakeBytes));
        Assert.Equal("lab/big", plan[FollowCode.Budget].Single().Repository.Name);
        Assert.Equal("lab/small", plan[FollowCode.Ready].Single().Repository.Name);
    }

    [Fact]
    public void Backfill_LeavesAQuarterOfTheBudgetToNewReleases_AndNeedsRoomOnlyInTheNetwork()
    {
        // The likes are far enough apart to decide the order.
        ListedRepository[] old = [Listed("a", 1_000_000_000), Listed("b", 1_000_000), Listed("large")];
        var state = Inspect(Start(old).WithListing([.. old, Listed("new")], Now), ("large", 160), ("new", 160));
        string Describe(long budget, long disk) => string.Join(' ', new FollowPlan(
                state with { Rule = _rule with { BudgetBytes = budget } },
                new(Now, [], [], [])
                {
                    Network = "network",
                    Scope = "",
                    LargestDownloadBytes = 0,
                    NetworkFreeBytes = new(disk),
                })
            .Decisions.Select(one => $"{one.Repository.Name[4..]}={one.Code?.ToName()}"));

        Assert.Equal("new=ready a=ready b=budget large=budget", Describe(budget: 400, disk: 1_000));
        Assert.Equal("new=ready a=ready b=ready large=ready", Describe(budget: 0, disk: 160));
        Assert.Equal("new=no-room a=ready b=ready large=no-room", Describe(budget: 0, disk: 159));
    }

    [Fact]
    public void Withdrawal_CoversLaterCommits_ARename_AndALostCatalogue()
    {
        var state = Inspect(Start(
                Listed("m") with { Commit = _second }, Listed("renamed"), Listed("lost") with { Commit = _second }))
            .Change(one => one with { WasCatalogued = one.Name == "lab/lost" });

        Assert.Equal(
            [FollowCode.Missing, FollowCode.Withdrawn, FollowCode.Withdrawn],
            new FollowPlan(state, Context(withdrawn: [Entry("M")]))[FollowStatus.Skipped]
                .OrderBy(one => one.Repository.Name, StringComparer.Ordinal).Select(one => one.Code));
    }

    [Theory]
    [InlineData("no-seeder", FollowCode.NoSeeder)]
    [InlineData("from-a-newer-version", null)]
    public void Verdict_KeepsItsStoredFormat(string name, FollowCode? code)
    {
        var json = $$"""{"Code":"{{name}}","Reason":"why","UntilMs":5}""";

        var verdict = JsonSerializer.Deserialize(json, FollowJsonContext.Default.FollowVerdict)!;

        Assert.Equal(code, verdict.Code);
        Assert.Equal(json, JsonSerializer.Serialize(verdict, FollowJsonContext.Default.FollowVerdict));
    }

    [Fact]
    public void Codes_KeepTheirReleasedNames() => Assert.Equal(
        "unchecked ready downloading unchanged incomplete failed cancelled budget curator-budget no-room missing " +
        "no-seeder rejected unsuitable gone withdrawn gated excluded scope licence likes size declined " +
        "waiting new-owner arriving",
        string.Join(' ', Enum.GetValues<FollowCode>().Select(code => code.ToName())));

    [Fact]
    public void Withdrawal_FollowsARepository_ThatIsRenamedAndEdited()
    {
        var state = Start(Listed("old") with { Id = "1" }).Change(one => one with { WasWithdrawn = true })
            .WithListing([Listed("new") with { Id = "1", Commit = _second }], Now);

        var decision = Assert.Single(new FollowPlan(state, Context()).Decisions);
        Assert.Equal(("lab/new", FollowCode.Withdrawn), (decision.Repository.Name, decision.Code));
    }

    [Fact]
    public void DeletedRepository_IsNotPreserved_ByItsOlderWeights()
    {
        var state = Inspect(Start(Listed("m") with { Commit = _second })).WithListing([], Now);

        Assert.Equal(FollowStatus.Skipped, new FollowPlan(state, Context([Entry("m")])).Decisions[0].Status);
    }

    [Fact]
    public void ChangingOneOption_KeepsTheOthers()
    {
        var rule = _rule.With(new() { BudgetBytes = 5, MinLikes = 2, Exclude = { "a*" } })
            .With(new() { BudgetBytes = 0, Exclude = { "b*" } });

        Assert.Equal((0, 2u), (rule.BudgetBytes, rule.MinLikes));
        Assert.Equal(["a*", "b*"], rule.Exclude);
    }

    [Fact]
    public void Exclusion_AndOwnTarget_CanBeRemoved()
    {
        var rule = _rule.With(new() { Copies = 2, Exclude = { "a*", "b*" } })
            .With(new() { DefaultCopies = true, StopExcluding = { "a*", "unknown" }, Exclude = { "c*" } });

        Assert.Equal(0u, rule.Copies);
        Assert.Equal(["b*", "c*"], rule.Exclude);
    }

    [Theory]
    [InlineData("https://huggingface.co/lab", "lab")]
    [InlineData("huggingface.co/lab/models?sort=likes", "lab")]
    [InlineData("https://mirror.example/hf/lab/", "lab")]
    [InlineData("https://hf.co/collections/lab/best-01ab", "collections/lab/best-01ab")]
    [InlineData("lab/M-*", "lab/M-*")]
    [InlineData("lab", null)]
    [InlineData("https://huggingface.co/lab/model", null)]
    [InlineData("https://huggingface.co/datasets", null)]
    [InlineData("https://other.example/lab", null)]
    public void Group_IsAPattern_OrALinkToALabOnAHub(string text, string? source) =>
        Assert.Equal(source, FollowSource.FindGroup(text, "https://mirror.example/hf/"));

    [Theory]
    [InlineData("lab/*", "lab")]
    [InlineData("https://huggingface.co/lab/models?p=1", "lab")]
    [InlineData("hf.co/lab/M-*", "lab/M-*")]
    [InlineData("https://mirror.example/hf/collections/lab/best-01ab/", "collections/lab/best-01ab")]
    public void Source_IsNormalised(string text, string source) =>
        Assert.Equal(source, FollowSource.Parse(text, "https://mirror.example/hf").Source);

    [Theory]
    [InlineData("*/*")]
    [InlineData("lab&author=other")]
    [InlineData("collections/../whoami")]
    [InlineData("datasets/lab")]
    [InlineData("lab\n")]
    public void InvalidSource_IsRefused(string text) =>
        Assert.Equal("bad-name", Assert.Throws<CommandException>(() => FollowSource.Parse(text, "")).Code.ToName());

    [Fact]
    public void Backfill_LeavesPartOfTheRateLimit_UntilItResets()
    {
        var time = new FakeTimeProvider();
        var quota = new HubQuota(new Clock(time));
        using var response = new HttpResponseMessage();
        response.Headers.Add("RateLimit", "\"api\";r=499;t=299");
        response.Headers.Add("RateLimit-Policy", "\"fixed window\";\"api\";q=500;w=300");
        quota.Observe(response.Headers);
        int Drain(bool isBackfill) => Enumerable.Range(0, 600).Count(_ => quota.Take(isBackfill) == TimeSpan.Zero);

        Assert.Equal((349, 125), (Drain(isBackfill: true), Drain(isBackfill: false)));
        time.Advance(quota.Take(isBackfill: true));
        Assert.Equal(TimeSpan.Zero, quota.Take(isBackfill: true));
    }

    [Theory]
    [InlineData("api")]
    [InlineData("resolvers")]
    public void History_LeavesHalfOfEachRateLimit_ToModels(string limit)
    {
        var time = new FakeTimeProvider();
        var quota = new HubQuota(new Clock(time));
        using var response = new HttpResponseMessage();
        response.Headers.Add("RateLimit", $"\"{limit}\";r=50;t=299");
        response.Headers.Add("RateLimit-Policy", $"\"fixed window\";\"{limit}\";q=100;w=300");
        quota.Observe(response.Headers);

        Assert.Equal(TimeSpan.FromMinutes(5), quota.TakeForHistory());
        Assert.Equal(TimeSpan.Zero, quota.Take(isBackfill: true));
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(TimeSpan.Zero, quota.TakeForHistory());
    }

    [Theory]
    [InlineData("https://example.org", "site")]
    [InlineData("https://example.org/a/b/c/index.html", "site")]
    [InlineData("https://example.org/lab", "either")]
    [InlineData("https://example.org/collections/fan/best", "hub")]
    [InlineData("https://mirror.example/hf/lab", "hub")]
    [InlineData("https://huggingface.co/lab/models", "hub")]
    [InlineData("https://hf.co/datasets/lab/x", "hub")]
    [InlineData("lab", "hub")]
    public void Url_IsASite_UnlessItIsOnAHub(string text, string expected)
    {
        var (site, isAmbiguous) = FollowSource.ParseSite(text, "https://mirror.example/hf");

        Assert.Equal(expected, site is null ? "hub" : isAmbiguous ? "either" : "site");
    }

    [Fact]
    public void Mirror_SpendsItsBudgetByRisk_EvenWhileSeedersSleep()
    {
        static SiteModel Model(string name, byte id, int copies) =>
            new(Entry(name) with { ModelId = Hash256.Compute([id]) }) { Copies = copies, Target = 3 };
        var listing = FollowSiteReader.Describe(
        [
            Model("lost", 1, 0) with { Health = "lost" }, Model("safe", 2, 3), Model("thin", 3, 2),
            Model("vanished", 4, 3) with { IsVanished = true },
        ]);
        var rule = FollowRule.Create(SiteAddress.Parse("https://example.org")) with { BudgetBytes = 200 };
        var state = new FollowState(rule, "network", []).WithListing(listing, Now)
            .Change(one => one.Name == "lab/vanished" ? one with { Verdict = new(FollowCode.NoSeeder) } : one);

        Assert.Equal(
            ["lab/vanished no-seeder", "lab/thin ready", "lab/safe budget", "lab/lost budget"],
            new FollowPlan(state, Context()).Decisions.Select(one => $"{one.Repository.Name} {one.Code?.ToName()}"));
        Assert.Equal(state, state.WithListing(listing, Now));
    }

    [Theory]
    [InlineData("https://example.org", false)]
    [InlineData("https://lan.example.org", false)]
    [InlineData("http://nas.local", true)]
    [InlineData("http://192.168.1.2", true)]
    [InlineData("http://[::1]", true)]
    public void OnlyALocalSite_MayUseLocalAddresses(string url, bool isLocal) =>
        Assert.Equal(isLocal, SiteConnector.IsLocal(new Uri(url)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void StalledDownload_IsChargedOnce_EvenIfItIsNoLongerListed(bool isGone)
    {
        var state = Inspect(Start(Listed("stalled"), Listed("next")))
            .Change(one => one.Name == "lab/stalled" ? one with { ChargedBytes = 100, IsGone = isGone } : one);
        var job = CreateJob("lab/stalled") with
        {
            EndedMs = Now,
            CodeName = "seeder-left",
        };

        var plan =
            new FollowPlan(state with { Rule = _rule with { BudgetBytes = 150 } }, Context(jobs: [new(job, "")]));

        Assert.Equal("lab/next", Assert.Single(plan[FollowCode.Budget]).Repository.Name);
    }

    [Fact]
    public void WithdrawnHead_IsSkipped_ButTheNextCommitIsNot()
    {
        var commit = new CommitAttachment("lab/m", _second, Entry("m").ManifestHash, 1, 1, Now);
        var context = Context([Entry("m").Attach([commit.Withdraw()])]);
        FollowCode? Decide(string head) =>
            new FollowPlan(Start(Listed("m") with { Commit = head }), context).Decisions.Single().Code;

        Assert.Equal(FollowCode.Withdrawn, Decide(_second));
        Assert.Equal(FollowCode.Unchecked, Decide(new('c', 40)));
    }

    [Fact]
    public void Site_CannotTakeOverOurNames()
    {
        var own = Entry("a") with { Aliases = ModelAliases.Create([new("v1", true, 1)], ["lab/former"]) };
        var listed = NamedEntry.Create("lab/a", "other", 2) with
        {
            Aliases = ModelAliases.Create(
                [new("main", false, Now), new("v1", true, Now), new("v2", true, Now)], ["lab/former"]),
        };

        var added = MirroredNames.Restrict(listed, [own]);

        Assert.All(
            ["lab/a@main", "lab/a@v1", "lab/former@main"],
            name => Assert.Same(own, Assert.Single(ModelReferenceResolver.Find(name, [own, added]))));
        Assert.Same(added, Assert.Single(ModelReferenceResolver.Find("lab/a@v2", [own, added])));
        Assert.All(
            [
                listed with { Model = "LAB/a" }, listed with { Model = "lab/former" },
                listed with { Revision = "main" }, listed with { Revision = own.Revision },
                listed with { Revision = own.Revision, ProofHash = own.ModelId, Bytes = 1 },
            ],
            entry => Assert.Throws<CommandException>(() => MirroredNames.Restrict(entry, [own])));
    }

    private static ListedRepository Listed(string name, uint likes = 0) =>
        new($"lab/{name}", _first, "MIT", false, likes, 1, 1);

    private static FollowState Start(params ListedRepository[] listing) =>
        new FollowState(_rule, "network", []).WithListing(listing, Now);

    private static FollowState Inspect(FollowState state, params (string Name, long Bytes)[] sizes) => state.Change(
        one => one with
        {
            Bytes = sizes.Where(size => one.Name == $"lab/{size.Name}").Select(size => size.Bytes).FirstOrDefault(100),
            Verdict = new(FollowCode.Ready),
        });

    private static CatalogueEntry Entry(string name) =>
        NamedEntry.Create($"lab/{name}", _first, 1) with
        {
            Bytes = 100,
            Completeness = ModelFileSetCompleteness.Commit,
        };

    private static FollowContext Context(
        CatalogueEntry[]? active = null, CatalogueEntry[]? withdrawn = null, FollowJob[]? jobs = null)
    {
        var models = (active ?? []).Select(entry => new ModelView(entry, [], []) { AddedMs = Now });
        return new(Now, [.. models], withdrawn ?? [], jobs ?? []) { Network = "network", Scope = "" };
    }

    private static HubDownloadJob CreateJob(string model) =>
        new(_rule.Hub, Proxy: null) { Number = 1, Model = model, Revision = _first, Bytes = 100, StartedMs = Now };
}
