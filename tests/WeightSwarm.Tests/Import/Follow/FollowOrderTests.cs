using System.Collections.Immutable;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Sites;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>Tests the order in which followers in different networks choose a lab's older models.</summary>
public sealed class FollowOrderTests
{
    private const long Now = 1_800_000_000_000;

    private static readonly FollowRule _rule = FollowRule.Create("lab", "https://hub.example", isOnce: false);

    [Fact]
    public void LoneFollowers_KeepDifferentModels()
    {
        var lab = CreateLab(16);
        var rule = _rule with { BudgetBytes = 600 };

        var kept = ListNetworks(20).Select(network => ListReady(lab, network, rule)).ToList();

        Assert.All(kept, names => Assert.Equal(4, names.Count));
        Assert.Equal(16, kept.SelectMany(names => names).Distinct().Count());
    }

    [Fact]
    public void Order_IsKept_WhenRepositoriesAreAdded() => Assert.Equal(
        ListReady(CreateLab(30), "network"),
        ListReady(CreateLab(60), "network").Intersect(CreateLab(30).Select(one => one.Name)));

    [Fact]
    public void FewMoreLikes_MoveAModelOnlyALittle()
    {
        var lab = CreateLab(100);
        var before = ListReady(lab, "network");

        var after = ListReady(
            lab.Select((one, n) => one with { Listed = one.Listed with { Likes = one.Listed.Likes + (uint)n % 3 } }),
            "network");

        Assert.All(before, name => Assert.InRange(after.IndexOf(name) - before.IndexOf(name), -3, 3));
    }

    [Theory]
    [InlineData(900, 100, 10.0 / 11)]
    [InlineData(0, 100, 0.5)]
    [InlineData(0, 1_600, 1.0 / 3)]
    public void ChanceOfComingFirst_GrowsWithLikes_AndShrinksWithSize(uint likes, long bytes, double chance)
    {
        FollowedRepository[] lab = [Create("tested", likes, bytes), Create("plain", 0)];

        var firsts = ListNetworks(2_000).Count(network => ListReady(lab, network)[0] == "lab/tested");

        Assert.Equal(chance, firsts / 2_000.0, tolerance: 0.03);
    }

    [Fact]
    public void NewRelease_ComesFirst_InEveryNetwork()
    {
        FollowedRepository[] lab = [Create("liked", 90_000), Create("new", 0, 1_000_000) with { IsNew = true }];

        Assert.All(ListNetworks(50), network => Assert.Equal("lab/new", ListReady(lab, network)[0]));
    }

    [Fact]
    public void Mirrors_AgreeOnTheRisk_ButNotOnModelsAtEqualRisk()
    {
        static FollowedRepository OnSite(string name, int rank)
        {
            var repository = Create(name, 0);
            return repository with { Listed = repository.Listed with { Commit = name, Site = new(name, 100, rank) } };
        }
        FollowedRepository[] site = [OnSite("a", 5), OnSite("b", 5), OnSite("vanished", 2)];
        var rule = FollowRule.Create(SiteAddress.Parse("https://example.org"));

        var orders = ListNetworks(20).Select(network => string.Join(' ', ListReady(site, network, rule)));

        Assert.Equal(["vanished a b", "vanished b a"], orders.Distinct().Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> ListNetworks(int count) =>
        Enumerable.Range(0, count).Select(number => $"network{number}");

    private static List<FollowedRepository> CreateLab(int models) =>
        [.. Enumerable.Range(0, models).Select(number => Create($"m{number}", (uint)number))];

    private static FollowedRepository Create(string name, uint likes, long bytes = 100) =>
        new(new ListedRepository($"lab/{name}", new string('a', 40), "MIT", false, likes, 1, 1), Now, IsNew: false)
        {
            Bytes = bytes,
            Verdict = new(FollowCode.Ready),
        };

    private static List<string> ListReady(IEnumerable<FollowedRepository> lab, string network, FollowRule? rule = null)
    {
        var state = new FollowState(rule ?? _rule, network, lab.ToImmutableDictionary(one => one.Key));
        var plan = new FollowPlan(state, new FollowContext(Now, [], [], []) { Network = network, Scope = "" });
        return [.. plan[FollowCode.Ready].Select(one => one.Repository.Name)];
    }
}
