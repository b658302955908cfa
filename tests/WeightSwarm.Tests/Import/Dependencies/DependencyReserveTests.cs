using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Follow;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Dependencies;

/// <summary>A dependency cannot use the budget and space that a rule reserves for new releases.</summary>
public sealed class DependencyReserveTests
{
    private const string Adapter = "lab/adapter", Base = "other/base";
    private const long Limit = 1000, Reserve = 250;

    private static readonly string _commit = new('a', 40);

    [Theory]
    [InlineData(FollowCode.Budget, "kept for new releases")]
    [InlineData(FollowCode.CuratorBudget, "kept for new releases")]
    [InlineData(FollowCode.NoRoom, "that is free in the network")]
    public void BaseOfARelease_LeavesTheReserve_AndIsReported(FollowCode limit, string reason)
    {
        var follower = Plan(limit, CreateBase(Limit - Reserve + 1));

        var skipped = Assert.Single(follower.Plan![FollowStatus.Skipped]);
        Assert.Equal((Base, limit), (skipped.Repository.Name, skipped.Code));
        Assert.StartsWith($"needed by {Adapter}; ", skipped.Reason, StringComparison.Ordinal);
        Assert.EndsWith(reason, skipped.Reason, StringComparison.Ordinal);
        Assert.Equal(Base, Assert.Single(Assert.Single(FollowDiagnostics.Check(follower, default, 1, "")).Items));
    }

    [Fact]
    public void BaseThatFitsBesideTheReserve_IsAddedLikeAnOlderModel()
    {
        var follower = Plan(FollowCode.Budget, CreateBase(Limit - Reserve));

        var next = Assert.Single(follower.Plan!.ListNext(isNew: false, mayDownload: true));
        Assert.Equal(AddTrigger.Backfill, follower.GetOptions(next.Repository).Trigger);
    }

    [Fact]
    public void BaseThatWasStoredAsARelease_GivesWayToOne()
    {
        var release = CreateReady("lab/next", 600) with { IsNew = true };

        var plan = Plan(FollowCode.Budget, CreateBase(600) with { IsNew = true }, release).Plan!;

        Assert.Equal("lab/next", Assert.Single(plan[FollowCode.Ready]).Repository.Name);
        Assert.Equal(Base, Assert.Single(plan[FollowCode.Budget]).Repository.Name);
    }

    [Fact]
    public void CodeOfARelease_MayUseTheReserve()
    {
        var code = CreateBase(Limit);

        var plan = Plan(FollowCode.Budget, code with { Head = code.Head! with { LacksWeights = true } }).Plan!;

        Assert.Equal(Base, Assert.Single(plan.ListNext(isNew: true, mayDownload: true)).Repository.Name);
    }

    /// <summary>Plans a rule with one limit, whose lab has just released an adapter that is now catalogued.</summary>
    private static Follower Plan(FollowCode limit, params FollowedRepository[] repositories)
    {
        var adapter = CreateReady(Adapter, 1) with { IsNew = true, Requires = [Base] };
        var rule = FollowRule.Create("lab", "http://127.0.0.1", isOnce: false) with
        {
            BudgetBytes = limit == FollowCode.Budget ? Limit : 0,
        };
        var follower = new Follower(
            new FollowState(rule, "", repositories.Append(adapter).ToImmutableDictionary(one => one.Key)));
        var entry = NamedEntry.Create(Adapter, _commit, 1) with
        {
            Completeness = ModelFileSetCompleteness.Commit,
        };
        FollowProgress.Plan(follower, new FollowContext(2, [new ModelView(entry, [], [])], [], [])
        {
            Scope = "",
            CuratorBytes = limit == FollowCode.CuratorBudget ? Limit : long.MaxValue,
            CuratorReservedBytes = Reserve,
            LargestDownloadBytes = limit == FollowCode.NoRoom ? Limit - Reserve : long.MaxValue,
        });
        return follower;
    }

    private static FollowedRepository CreateBase(long bytes)
    {
        var ready = CreateReady(Base, bytes);
        return ready with { Listed = ready.Listed with { Reference = Base } };
    }

    private static FollowedRepository CreateReady(string name, long bytes) =>
        new(new ListedRepository(name, _commit, "MIT", false, 0, 0, 0), 1, IsNew: false)
        {
            Bytes = bytes,
            Head = new(bytes, "MIT") { InheritsLicence = false },
            Verdict = new FollowVerdict(FollowCode.Ready),
        };
}
