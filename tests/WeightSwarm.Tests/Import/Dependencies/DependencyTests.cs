using System.Collections.Immutable;
using System.Text;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Diagnostics;
using WeightSwarm.Import.Follow;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Dependencies;

/// <summary>How dependencies are read, merged, resolved, walked and followed.</summary>
public sealed class DependencyTests
{
    [Theory]
    [InlineData("v1", "lab/base@v1")]
    [InlineData("refs/pr/4", "lab/base@refs/pr/4")]
    [InlineData("main", null)]
    [InlineData("unsloth", null)]
    [InlineData("../other", null)]
    [InlineData("a b", null)]
    public void AttachedCommit_RecordsOnlyAChangedList(string revision, string? expected)
    {
        var config = Encoding.UTF8.GetBytes(
            $$"""{"base_model_name_or_path": "lab/base", "revision": "{{revision}}"}""");
        ManifestFile[] files = [new("adapter_config.json", config.Length, default, default)];

        var related = CommitDependencyReader.Read("me/lora", files, Require("lab/base"), _ => config);

        Assert.Equal(expected, related?.Required[0].Reference);
        Assert.Null(CommitDependencyReader.Read("me/lora", files, Require("lab/base"), _ => null));
    }

    [Fact]
    public void Merge_KeepsTheListInEitherOrder()
    {
        var known = CreateHead("me/lora", Require("lab/base"));
        var older = known with { Related = null };

        Assert.NotNull(CommitList.Create([known]).Merge([older]).All[0].Related);
        Assert.NotNull(CommitList.Create([older]).Merge([known]).All[0].Related);
    }

    [Theory]
    [InlineData("gpt2", true)]
    [InlineData("OLD/Base", true)]
    [InlineData("old/base@v1", true)]
    [InlineData("old/base@v2", false)]
    public void Catalogue_JudgesNameAndRevision(string reference, bool expected)
    {
        var entry = Create("openai-community/gpt2", 1) with
        {
            Aliases = ModelAliases.Create([new("main", false, 1), new("v1", true, 1)], ["old/base"]),
        };

        Assert.Equal(expected, new DependencyCatalogue(View(entry)).Has(reference));
    }

    [Fact]
    public void Walk_PassesThroughCataloguedModels_AndEndsInACycle()
    {
        var walk = new DependencyWalk(new(View(Create("a/a", 1, "b/b"), Create("b/b", 2, "A/A", "c/c"))));
        walk.Add("me/lora", ["a/a"]);

        Assert.Equal(["a/a", "b/b", "c/c"], walk.Visit().Select(step => step.Reference).ToList());
    }

    [Fact]
    public void Walk_OfAnEndlessChain_IsBounded()
    {
        var walk = new DependencyWalk(new(View()));
        walk.Add("me/lora", ["a/a"]);

        foreach (var (_, reference) in walk.Visit()) walk.Add(reference, [reference + "a"]);

        Assert.Single(walk.Unvisited);
    }

    [Fact]
    public void StatusAndFollow_JudgeTheCurrentCommit()
    {
        var head = CreateHead("me/lora", Require("lab/later"));
        var models = View(Create("me/lora", 1, "lab/earlier").Attach([head]));
        ListedRepository[] listing = [new("me/lora", head.Revision, "MIT", false, 0, 0, 0)];
        var rule = FollowRule.Create("me", "http://127.0.0.1", isOnce: false);
        var follower = new Follower(new FollowState(rule, "", []).WithListing(listing, 1));

        FollowProgress.Plan(follower, new FollowContext(2, models, [], []) { Scope = "" });

        Assert.Equal("lab/later", Assert.Single(MissingDependencyDiagnostics.FindMissing(models)).Reference);
        var next = Assert.Single(follower.Plan![FollowStatus.Queued]);
        Assert.Equal(("lab/later", "needed by me/lora"), (next.Repository.Name, next.Reason));
        Assert.DoesNotContain(follower.State.WithListing(listing, 3).Repositories.Values, one => one.IsGone);
    }

    [Fact]
    public void Follow_OfAChainBeyondTheBudget_Settles()
    {
        var follower = Follow(
            CreateReady("me/lora", 1, "a/base"), CreateReady("a/base", 600, "a/tower"), CreateReady("a/tower", 500));
        Plan(follower);
        var settled = follower.State;

        Assert.Equal(FollowCode.Budget, Plan(follower)["a/base"]);
        Assert.Equal(settled, follower.State);
    }

    [Fact]
    public void Follow_ForgetsTheNeedsOfAnExcludedModel()
    {
        var follower = Follow(CreateReady("me/lora", 1, "me/base"), CreateReady("me/base", 1));
        Plan(follower);

        follower.Update(state => state with { Rule = state.Rule with { MinLikes = 1, Exclude = ["me/lora"] } });

        Assert.Equal(FollowCode.Likes, Plan(follower)["me/base"]);
    }

    [Theory]
    [InlineData(FollowCode.Withdrawn)]
    [InlineData(FollowCode.NewOwner)]
    [InlineData(FollowCode.Excluded)]
    public void Follow_RestrictsAPinnedRevisionLikeItsRepository(FollowCode code)
    {
        var restricted = CreateReady("me/base", 1) with
        {
            WasWithdrawn = code == FollowCode.Withdrawn,
            NewOwner = code == FollowCode.NewOwner ? new OwnerChange(1) : null,
            FormerNames = [code == FollowCode.Excluded ? "me/unwanted" : "me/former"],
        };
        var follower = Follow(CreateReady("me/lora", 1, "me/base@v1"), restricted);
        follower.Update(state => state with { Rule = state.Rule with { Exclude = ["me/unwanted"] } });

        Assert.Equal(code, Plan(follower)["me/base@v1"]);
    }

    [Fact]
    public void Follow_CompletesASelectionOfADependency()
    {
        var revision = CommitSubsetRevisionName.GetRevision(new string('a', 40), ["config.json"]);
        var selection = NamedEntry.Create("a/base", revision, 1);

        Assert.Equal(FollowCode.Unchecked, Plan(Follow(CreateReady("me/lora", 1, "a/base")), selection)["a/base"]);
    }

    [Fact]
    public void Follow_DoesNotWaitForWeights_ThatAreCataloguedFromABranch()
    {
        var follower = Follow(CreateReady("me/exl2", 1) with { Verdict = CommitInspector.NoWeights, Revisions = 1 });

        Plan(follower, Create("me/exl2", 1) with { Aliases = ModelAliases.None.WithoutMain() });

        Assert.Equal("its weights are not on main", Assert.Single(follower.Plan!.Decisions).Reason);
    }

    private static Follower Follow(params FollowedRepository[] repositories) => new(new FollowState(
        FollowRule.Create("me", "http://127.0.0.1", isOnce: false) with { BudgetBytes = 1000 }, "",
        repositories.ToImmutableDictionary(one => one.Key)));

    private static Dictionary<string, FollowCode?> Plan(Follower follower, params CatalogueEntry[] entries)
    {
        FollowProgress.Plan(follower, new FollowContext(2, View(entries), [], []) { Scope = "" });
        return follower.Plan!.Decisions.ToDictionary(one => one.Repository.Name, one => one.Code);
    }

    /// <summary>Creates an inspected repository. One outside the followed organisation is a dependency.</summary>
    private static FollowedRepository CreateReady(string name, long bytes, params string[] needed)
    {
        var isListed = name.StartsWith("me/", StringComparison.Ordinal);
        var listed = new ListedRepository(name, new string('c', 40), "MIT", false, 0, 0, 0);
        return new(listed with { Reference = isListed ? null : name }, 1, IsNew: false)
        {
            Bytes = bytes,
            Verdict = new FollowVerdict(FollowCode.Ready),
            Requires = [.. needed],
            Need = isListed ? null : new RepositoryNeed("me/lora", IsDue: false),
        };
    }

    private static RelatedModels Require(params string[] models) =>
        RelatedModels.Create(models.Select(model => new RequiredModel(model, ["base-model"])), []);

    private static CatalogueEntry Create(string name, byte id, params string[] needed) =>
        NamedEntry.Create(name, new string('a', 40), id) with { WeightMetadata = new() { Related = Require(needed) } };

    private static CommitAttachment CreateHead(string name, RelatedModels related) =>
        new(name, new string('b', 40), default, 1, 1, 1)
        {
            Related = related,
            Aliases = ModelAliases.Create([new("main", false, 2)], []),
        };

    private static List<ModelView> View(params CatalogueEntry[] entries) =>
        [.. entries.Select(entry => new ModelView(entry, [], []))];
}
