using System.Text;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>Tests how the curators of one network divide a lab's older models, and share their budget.</summary>
public sealed class SharedLabTests
{
    private const long ModelBytes = 100, DayMs = 86_400_000;
    private const int Models = 80;

    private static readonly FollowRule _rule = FollowRule.Create("lab", "https://hub.example", isOnce: false);

    private readonly List<ModelView> _catalogue = [];
    private List<FollowCurator> _online = [.. Enumerable.Range(0, 4).Select(node => new FollowCurator(Id(node), ""))];
    private long _nowMs = 1_800_000_000_000;

    [Fact]
    public void FourCurators_DivideTheLab()
    {
        var (rounds, downloads) = Run([Follow(), Follow(), Follow(), Follow()]);

        Assert.Equal(Models, _catalogue.Count);
        Assert.InRange(downloads, Models, 1.1 * Models);
        Assert.InRange(rounds, 1, 0.35 * Models / FollowDownloads.MaxBackfills);
    }

    [Fact]
    public void FourCurators_AddTheModelsOfOneBudget_AsThePreviewShowed()
    {
        var rule = _rule with { BudgetBytes = 40 * ModelBytes };
        var previewed = ListNames(Plan(Follow(rule), 0)[FollowCode.Ready]);
        Follower[] curators = [Follow(rule), Follow(rule), Follow(rule), Follow(rule)];

        Run(curators);

        Assert.Equal(30, previewed.Count);
        Assert.Equal(previewed.Order(), _catalogue.Select(model => model.Entry.Model).Order());
        Assert.All(curators, (curator, node) => Assert.Equal(30 * ModelBytes, Plan(curator, node).UsedBytes));
    }

    [Fact]
    public void Budget_IsNotCharged_ForEarlierOwnOrExcludedModels()
    {
        Add("lab/m1", signer: 1);
        _nowMs++;
        var follower = Follow(_rule with { Exclude = ["m3"] });
        Add("lab/m2", signer: 0);
        Add("lab/m3", signer: 1);
        Assert.Equal(0, Plan(follower, 0).UsedBytes);

        Add("lab/m4", signer: 1);

        Assert.Equal(ModelBytes, Plan(follower, 0).UsedBytes);
    }

    [Fact]
    public void AnotherCuratorsLaterRevision_CostsOnlyItsNewFiles()
    {
        var follower = Follow();
        Add("lab/m1", signer: 1);
        var first = _catalogue[0];
        var shared = new SharedFiles(first.Entry.ModelId, [new(first.Entry.ModelId, 0, 0, 70)]);
        var later = first.Entry with { ModelId = default, Revision = GetCommit("later"), SharedFiles = shared };

        _catalogue.Add(first with { Entry = later });

        Assert.Equal(ModelBytes + 30, Plan(follower, 0).UsedBytes);
    }

    [Fact]
    public void LoneFollower_NeverWaitsForOtherCurators_AndReturnsToTheWeightedOrder()
    {
        var follower = Follow();
        Assert.Equal(Models, ListNext(follower, 0).Count);

        foreach (var name in ListNext(follower, 0).Take(FollowShares.StartingModels)) Add(name, signer: 0);

        Assert.Equal(ListNames(Plan(follower, 0)[FollowCode.Ready]), ListNext(follower, 0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ReservedModels_AreTakenOver_WhenTheirCuratorIsOfflineOrIdle(bool isOffline)
    {
        var follower = Follow();
        Add("lab/m1", signer: 1);
        Assert.Equal(Models - 1, ListNext(follower, 0).Count);
        Add("lab/m2", signer: 1);
        var reserved = Plan(follower, 0)[FollowCode.Ready].Where(one => one.Reason.Length > 0).ToList();
        Assert.Equal(ListNext(Follow(), 1).Take(FollowShares.ReservedModels), ListNames(reserved));
        Assert.Empty(ListNext(follower, 0).Intersect(ListNames(reserved)));

        if (isOffline) _online.RemoveAt(1);
        else _nowMs += DayMs;

        Assert.Equal(Models - 2, ListNext(follower, 0).Count);
    }

    [Fact]
    public void RoundOfAdd_TakesReservedModelsLast()
    {
        var (rule, round) = (Follow(), Follow(_rule with { IsOnce = true }));
        Add("lab/m1", signer: 1);
        Add("lab/m2", signer: 1);

        Assert.Equal(ListNext(rule, 0), ListNext(round, 0).SkipLast(FollowShares.ReservedModels));
    }

    [Fact]
    public void CuratorOfAnotherLab_HasNoShare()
    {
        _online = [new(Id(0), ""), new(Id(1), "other/")];
        var follower = Follow();

        Assert.Equal(ListNames(Plan(follower, 0)[FollowCode.Ready]), ListNext(follower, 0));
    }

    [Fact]
    public void Successor_DoesNotCountTheEntriesThatItsFounderCopied()
    {
        var follower = Follow();
        follower.Update(state => state.MoveTo("predecessor").WithListing(CreateListing(), _nowMs));
        Add("lab/m1", signer: 1);
        Add("lab/m2", signer: 1);

        follower.Update(state => state.MoveTo("network").WithListing(CreateListing(), ++_nowMs));

        Assert.Equal((0, Models - 2), (Plan(follower, 0).UsedBytes, ListNext(follower, 0).Count));
    }

    [Fact]
    public void StoppedDuplicate_IsNotCancelledByTheOwner_EvenIfTheHeadHasChanged()
    {
        var follower = Follow();
        var job = new HubDownloadJob(_rule.Hub, Proxy: null) { Model = "lab/m1", Revision = GetCommit("lab/m1") };
        follower.Update(state => state.Change(one => one.Name != job.Model ? one
            : one with { JobRevision = job.Revision, Listed = one.Listed with { Commit = GetCommit("later") } }));
        Assert.False(ReadContext(0).IsAddedByOther(job));

        Add(job.Model, signer: 1);

        Assert.Equal((true, false), (ReadContext(0).IsAddedByOther(job), ReadContext(1).IsAddedByOther(job)));
        Assert.Empty(Plan(follower, 0)[FollowCode.Cancelled]);
    }

    /// <summary>In each round, all curators choose their downloads before any of them publishes.</summary>
    private (int Rounds, int Downloads) Run(Follower[] curators)
    {
        for (var (rounds, downloads) = (0, 0); ; rounds++)
        {
            var started = curators.SelectMany((curator, node) =>
                ListNext(curator, node).Take(FollowDownloads.MaxBackfills).Select(name => (name, node))).ToList();
            if (started.Count == 0) return (rounds, downloads);
            downloads += started.Count;
            foreach (var (name, node) in started)
                curators[node].Update(state => state.Change(
                    one => one.Name == name ? FollowBudget.Charge(one, ModelBytes, ReadContext(node)) : one));
            foreach (var (name, node) in started.DistinctBy(one => one.name)) Add(name, node);
        }
    }

    private Follower Follow(FollowRule? rule = null) => new(
        new FollowState(rule ?? _rule, "network", []).WithListing(CreateListing(), _nowMs)
            .Change(one => one with { Bytes = ModelBytes, Verdict = new(FollowCode.Ready) }));

    private void Add(string name, int signer)
    {
        var entry = NamedEntry.Create(name, GetCommit(name), (byte)(_catalogue.Count + 1)) with
        {
            Bytes = ModelBytes,
            Completeness = ModelFileSetCompleteness.Commit,
        };
        // Node 0 is the founder, whose key is not its node's.
        var author = signer == 0 ? default : Id(signer);
        _catalogue.Add(new(entry, [], []) { AddedMs = _nowMs, IsFounderEntry = signer == 0, Author = author });
    }

    private FollowContext ReadContext(int node) => new(_nowMs, _catalogue, [], [])
    {
        Network = "network",
        Scope = "",
        Self = Id(node),
        FounderNode = Id(0),
        Curators = _online,
    };

    private FollowPlan Plan(Follower follower, int node)
    {
        FollowProgress.Plan(follower, ReadContext(node));
        return follower.Plan!;
    }

    private List<string> ListNext(Follower follower, int node) =>
        ListNames(Plan(follower, node).ListNext(isNew: false, mayDownload: true));

    private static List<string> ListNames(IEnumerable<FollowDecision> decisions) =>
        [.. decisions.Select(one => one.Repository.Name)];

    private static List<ListedRepository> CreateListing() =>
    [
        .. Enumerable.Range(0, Models)
            .Select(n => new ListedRepository($"lab/m{n}", GetCommit($"lab/m{n}"), "MIT", false, (uint)n, 1, 1)),
    ];

    private static string GetCommit(string name) => $"{Hash256.Compute(Encoding.UTF8.GetBytes(name))}"[..40];

    private static NodeId Id(int node) => new(Hash256.Compute([(byte)node]));
}
