using System.Text.Json;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>Tests what a rule makes of renames, new owners and silence, and of an older version's state.</summary>
public sealed class RepositoryIdentityTests
{
    private const long Now = 1_800_000_000_000, Hour = 3_600_000, CheckMs = 300_000;

    private readonly Follower _follower =
        new(new(FollowRule.Create("lab", "https://hub.example", isOnce: false), "network", []));

    private readonly List<ModelView> _catalogue = [];
    private long _nowMs = Now;

    [Fact]
    public void NewOwner_OfAName_WaitsForACurator_AndIsFollowedAfterwards()
    {
        Catalogue("m", 'a');
        Check(Listed("m", 'a', id: "1"), Listed("other", 'c', id: "9"));

        Assert.Equal("m=new-owner", Check(Listed("m", 'b', id: "2"), Listed("other", 'c', id: "9"))[0]);
        Assert.Equal("weightswarm add lab/m --hub https://hub.example", Assert.Single(ListProblems()).Command);

        _nowMs += Hour;
        Catalogue("m", 'b');
        Assert.Equal("m=unchecked", Check(Listed("m", 'd', id: "2"), Listed("other", 'c', id: "9"))[0]);
    }

    [Fact]
    public void NewOwner_CannotEarnTheName_WithTheOldCommit()
    {
        Catalogue("m", 'a');
        Check(Listed("m", 'a', id: "1"));

        Assert.Equal(["m="], Check(Listed("m", 'a', id: "2")));
        Assert.Equal(["m=new-owner"], Check(Listed("m", 'b', id: "2")));
        Assert.Equal(["m=unchecked"], Check(Listed("m", 'c', id: "1")));
    }

    [Fact]
    public void NewOwner_OfADeletedLab_PublishesNoNewName()
    {
        Catalogue("m", 'a');
        Check(Listed("m", 'a', id: "1"));
        Check();

        Assert.Equal(["m=gone", "next=new-owner"], Check(Listed("next", 'b', id: "2")));
        Assert.Equal(["m=", "next=unchecked"], Check(Listed("m", 'a', id: "1"), Listed("next", 'b', id: "2")));
    }

    [Fact]
    public void Repository_CreatedAfterItsNameWasCatalogued_HasANewOwner_EvenForANewRule()
    {
        Catalogue("m", 'a');
        _nowMs += 2 * Hour;

        Assert.Equal(["m=new-owner"], Check(Listed("m", 'b', id: "2") with { CreatedMs = Now + Hour }));
    }

    [Fact]
    public void RenamedRepository_KeepsItsChargeAndExclusion_ButNotItsName()
    {
        _follower.Update(state => state with { Rule = state.Rule with { Exclude = ["lab/skip"] } });
        Catalogue("m", 'a');
        Check(Listed("m", 'a', id: "1"), Listed("skip", 'c', id: "3"));
        _follower.Update(state => state.Change(one => one.Key == "lab/m" ? one with { ChargedBytes = 100 } : one));

        Assert.Equal(
            ["kept=excluded", "v1=unchecked"], Check(Listed("v1", 'a', id: "1"), Listed("kept", 'c', id: "3")));
        Assert.Equal(100, _follower.Plan!.UsedBytes);
        Assert.Equal("m=new-owner", Check(Listed("v1", 'a', id: "1"), Listed("m", 'b', id: "2"))[1]);
    }

    [Fact]
    public void Rule_IsAProblem_IfItsListingStaysEmpty_OrItsCheckNeverEnds()
    {
        Check(Listed("m", 'a', id: "1"));
        _follower.DueSinceMs = _nowMs - Hour;
        Assert.Contains("no answer", Assert.Single(ListProblems()).Text, StringComparison.Ordinal);

        _follower.ScheduleCheck(_nowMs, CheckMs);
        Check();
        Assert.Empty(ListProblems());
        _nowMs += Hour;
        Check();
        Assert.Contains("finds no public model", Assert.Single(ListProblems()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void ReleasedState_KeepsItsCharge_AndIsNoLongerHeldToNinetyDays()
    {
        var json = """
            {"Rule":{"Source":"lab","Hub":"https://hub.example","IsOnce":false,"BudgetBytes":1000,"MaxModelBytes":0,
            "MinLikes":0,"Copies":0,"Licences":["default"],"Exclude":[],"Proxy":null,"Site":null},"Network":"network",
            "Lineage":null,"CheckedMs":1,"Repositories":{"lab/m":{"Listed":{"Name":"lab/m",
            "Commit":"bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb","Licence":"MIT","IsGated":false,"Likes":0,"CreatedMs":1,
            "ModifiedMs":1,"Id":"1","Site":null},"SeenMs":1,"IsNew":true,"IsGone":false,"Revisions":1,
            "WasCatalogued":true,"WasWithdrawn":false,"JobRevision":null,"ChargedBytes":100,"Bytes":100,"Failures":0,
            "Verdict":{"Code":"unchanged","Reason":"the same weights","UntilMs":9223372036854775807}}}}
            """;
        Catalogue("m", 'a');
        _follower.Update(_ => JsonSerializer.Deserialize(json, FollowJsonContext.Default.FollowState)!.Upgrade());

        Assert.Equal(["m=unchecked"], Check(Listed("m", 'b', id: "1")));

        _follower.Update(state => state.Change(
            one => FollowBudget.Charge(one with { Head = new(NewBytes: 7, "MIT") }, bytes: 100, ReadContext())));
        Catalogue("m", 'b');
        Assert.Equal(["m="], Check(Listed("m", 'b', id: "1")));
        Assert.Equal(107, _follower.Plan!.UsedBytes);
    }

    [Fact]
    public void NewState_IsNotUpgradedWhenItIsReadAgain()
    {
        var json = JsonSerializer.Serialize(
            FollowState.Create(_follower.Rule, "network"), FollowJsonContext.Default.FollowState);
        var stored = JsonSerializer.Deserialize(json, FollowJsonContext.Default.FollowState)!;

        Assert.Same(stored, stored.Upgrade());
    }

    private static ListedRepository Listed(string name, char commit, string id) =>
        new($"lab/{name}", new string(commit, 40), "MIT", false, 0, 1, 1) { Id = id };

    private void Catalogue(string name, char commit)
    {
        var entry = NamedEntry.Create($"lab/{name}", new string(commit, 40), (byte)commit) with
        {
            Bytes = 100,
            Completeness = ModelFileSetCompleteness.Commit,
            Aliases = ModelAliases.Create([new(GitRef.Main, false, _nowMs)], []),
        };
        _catalogue.Add(new(entry, [], []) { AddedMs = _nowMs });
    }

    private FollowContext ReadContext() => new(_nowMs, _catalogue, [], []) { Network = "network", Scope = "" };

    /// <summary>Merges a listing, plans, and formats each repository as NAME=CODE.</summary>
    private List<string> Check(params ListedRepository[] listing)
    {
        _nowMs += CheckMs;
        _follower.Update(state => state.WithListing(listing, _nowMs));
        FollowProgress.Plan(_follower, ReadContext());
        return
        [
            .. _follower.Plan!.Decisions.Select(one => $"{one.Repository.Name[4..]}={one.Code?.ToName()}")
                .Order(StringComparer.Ordinal),
        ];
    }

    private IEnumerable<Diagnostic> ListProblems() =>
        FollowDiagnostics.Check(_follower, new Instant(_nowMs, _nowMs), CheckMs, "self");
}
