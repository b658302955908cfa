using System.Collections.Immutable;
using WeightSwarm.Import.Follow;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>
/// Plans the same rule for many followers, each in its own network, and counts the different models that they keep. The
/// baseline is one order for all, by likes per byte. Targets: five times as many, including the ten most liked.
/// </summary>
internal static class FollowersBench
{
    private const int MostLiked = 10;
    private const long NowMs = 1_800_000_000_000;

    private sealed record Round(int Models, int Baseline, int Kept, int MostLikedKept, double ModelsPerFollower);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "followers", "budget", "models", "list", "rounds", "json");
        foreach (var name in new[] { "followers", "models", "rounds" })
            if (options.GetNumber(name, 1) < 1)
                throw new BenchUsageException($"--{name} must be at least 1");

        var seeds = Enumerable.Range(1, options.GetNumber("rounds", 5));
        var rounds = seeds.Select(seed => Simulate(options, seed)).ToList();
        Print(rounds);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "followers", rounds);
        return 0;
    }

    private static Round Simulate(BenchOptions options, int seed)
    {
        var models = options.GetText("list", "") is { Length: > 0 } path
            ? LabStatistics.Read(path) : LabStatistics.Generate(options.GetNumber("models", 2_200), seed);
        var rule = FollowRule.Create(MockLab.Name, "https://hub.example", isOnce: false) with
        {
            BudgetBytes = options.GetBytes("budget", 1_000_000_000_000),
        };
        var state = new FollowState(rule, "", models.Select(Inspect).ToImmutableDictionary(one => one.Key));
        var plans = Enumerable.Range(1, options.GetNumber("followers", 100))
            .Select(follower => Plan(state, network: $"{seed}-{follower}")).ToList();

        var kept = plans.SelectMany(plan => plan[FollowCode.Ready]).Select(one => one.Repository.Key).ToList();
        var usableBytes = rule.BudgetBytes - plans[0].ReservedBudgetBytes;
        var mostLiked = state.Repositories.Values.Where(one => one.Bytes <= usableBytes)
            .OrderByDescending(one => one.Listed.Likes).Take(MostLiked).Select(one => one.Key);
        return new Round(
            models.Count, CountBaseline(models, usableBytes), kept.Distinct().Count(),
            mostLiked.Intersect(kept).Count(), (double)kept.Count / plans.Count);
    }

    private static FollowedRepository Inspect(ModelStatistics model, int number)
    {
        var listed = new ListedRepository(
            $"{MockLab.Name}/model-{number}", $"{number:x40}", "MIT", IsGated: false, model.Likes, 0, 0);
        return new(listed, NowMs, IsNew: false) { Bytes = model.Bytes, Verdict = new(FollowCode.Ready) };
    }

    private static FollowPlan Plan(FollowState state, string network) =>
        new(state with { Network = network }, new FollowContext(NowMs, [], [], []) { Network = network, Scope = "" });

    private static int CountBaseline(List<ModelStatistics> models, long leftBytes)
    {
        var count = 0;
        foreach (var model in models.OrderBy(one => one.Bytes / (one.Likes + 1L)))
            if (model.Bytes <= leftBytes) (count, leftBytes) = (count + 1, leftBytes - model.Bytes);
        return count;
    }

    private static void Print(List<Round> rounds)
    {
        Console.WriteLine($"models  one order  own orders  ratio  of the {MostLiked} most liked  per follower");
        foreach (var (models, baseline, kept, mostLiked, perFollower) in rounds)
            Console.WriteLine(
                $"{models,6}{baseline,11}{kept,12}{(double)kept / baseline,7:0.0}{mostLiked,22}{perFollower,14:0}");
        Console.WriteLine($"goals: a ratio of at least 5.0, and all {MostLiked} most liked models that fit");
    }
}
